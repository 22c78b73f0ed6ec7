using System.Runtime.InteropServices;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Watching;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Versions;

namespace Synod.Api.Etcd.Streaming;

/// <summary>
/// The parts of an answer that its buffer lacks, because they stay in the store. A key takes four bytes here, and an
/// event none. See decision 0034.
/// </summary>
internal sealed class StreamedParts(VersionHold hold, AnswerBudget budget)
{
    private readonly List<StreamedPart> _parts = [];
    private readonly PooledBuffer _versions = new(budget);

    public VersionHold Hold => hold;

    public AnswerBudget Budget => budget;

    public IReadOnlyList<StreamedPart> All => _parts;

    /// <summary>The encoded length of all parts.</summary>
    public long Bytes { get; private set; }

    /// <summary>The memory that the budget does not count, and that of the piece which the connection keeps.</summary>
    public int UncountedBytes => _versions.UncountedBytes + AnswerStream.ShortPieceBytes;

    /// <exception cref="AnswerTooLargeException">The budget has no room for a longer list of versions.</exception>
    public void AddKey(int offset, int field, in KeyValueView key, bool withoutValue, int bytes)
    {
        if (_parts.Count == 0 || _parts[^1].Offset != offset)
        {
            _parts.Add(new StreamedKeys(offset, _versions, field, withoutValue));
        }
        MemoryMarshal.Write(_versions.Append(sizeof(uint)), key.Number);
        _parts[^1].End++;
        Bytes += bytes;
    }

    /// <summary>Adds the next event that a watcher wants.</summary>
    public void AddEvent(int offset, GrpcWatcher watcher, in EventView e, int bytes)
    {
        if (_parts.Count == 0)
        {
            _parts.Add(new StreamedEvents(offset, e.Position, watcher));
        }
        _parts[^1].End = e.Position + 1;
        Bytes += bytes;
    }

    public void Release()
    {
        _versions.Return();
        hold.Release();
    }
}
