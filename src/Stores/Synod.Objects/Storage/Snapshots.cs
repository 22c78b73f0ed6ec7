using System.Buffers;
using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Objects.Storage;

/// <summary>Reads all entries of a map. A large value is in several parts, because a slice is limited.</summary>
internal sealed class SnapshotCursor(IMapReader map) : ISnapshotCursor
{
    private const int PartBytes = 1 << 20;

    private readonly IEnumerator<MapEntry> _entries = map.Scan([]).GetEnumerator();
    private bool _hasMore = true;
    private MapEntry? _entry;

    /// <inheritdoc/>
    public long Written { get; private set; }

    /// <inheritdoc/>
    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        while (into.Length < bytesMax && TryReadEntry(out var entry))
        {
            var part = entry.Value[..Math.Min(entry.Value.Length, PartBytes)];
            var rest = entry.Value[part.Length..];
            into.Bytes(entry.Key.Span);
            into.U8(rest.IsEmpty ? (byte)0 : (byte)1);
            into.Bytes(part.Span);
            Written++;
            _entry = rest.IsEmpty ? null : entry with { Value = rest };
        }
        return _hasMore;
    }

    /// <inheritdoc/>
    public void Close()
    {
        _entries.Dispose();
        map.Dispose();
    }

    private bool TryReadEntry(out MapEntry entry)
    {
        if (_entry is { } begun)
        {
            entry = begun;
            return true;
        }
        _hasMore = _hasMore && _entries.MoveNext();
        entry = _hasMore ? _entries.Current : default;
        return _hasMore;
    }
}

/// <summary>Fills an empty map with the entries of a snapshot.</summary>
internal sealed class SnapshotBuilder(IOrderedMap map, Func<IOrderedMap, IStateMachine> open) : ISnapshotBuilder, IDisposable
{
    private readonly MapChanges _changes = new();
    private readonly ArrayBufferWriter<byte> _begun = new();
    private bool _isFinished;

    /// <inheritdoc/>
    public long Taken { get; private set; }

    /// <inheritdoc/>
    public string? Take(ReadOnlyMemory<byte> slice)
    {
        var reader = new ByteReader(slice);
        while (!reader.IsAtEnd)
        {
            var (key, hasMore, value) = (reader.Bytes(), reader.Flag(), reader.Bytes());
            Taken++;
            _begun.Write(value.Span);
            if (!hasMore)
            {
                _changes.Put(key.ToArray(), _begun.WrittenSpan.ToArray()); // The caller uses the slice again.
                _begun.ResetWrittenCount();
            }
        }
        if (reader.IsBad)
        {
            return "an entry of the object database is incomplete";
        }
        map.Write(_changes);
        _changes.Clear();
        return null;
    }

    /// <inheritdoc/>
    public IStateMachine? Finish()
    {
        if (_begun.WrittenCount > 0 || Taken > 0 && !map.TryGet(Keys.Progress, out _))
        {
            return null;
        }
        var machine = open(map);
        _isFinished = true;
        return machine;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (!_isFinished)
        {
            map.Dispose();
        }
    }
}
