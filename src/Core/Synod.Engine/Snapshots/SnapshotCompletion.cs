using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>
/// Puts the values back into a <see cref="LocalSnapshot"/>, for a peer. It runs on the journal actor, and needs no
/// state in memory. Its methods throw an <c>IOException</c> for damage.
/// </summary>
internal sealed class SnapshotCompletion(IDisk disk, SnapshotFile file, ValueFiles files) : ISnapshotCursor
{
    private readonly SnapshotChunkReader _chunks = new(disk, SnapshotName.Of(file.Slot));
    private readonly ValueReader _values = new(disk);
    private readonly List<OmittedValue> _omitted = [];
    private StateCursor? _cursor;
    private (SnapshotChunkKind Kind, byte Version, ReadOnlyMemory<byte> Payload) _next;

    public long Written { get; private set; }

    /// <summary>Returns the next chunk of the complete snapshot.</summary>
    public byte[] NextChunk()
    {
        _cursor ??= Open();
        return _cursor.IsAtEnd ? throw SnapshotChunkReader.Damaged("it is shorter than it says") : _cursor.Next(0);
    }

    /// <summary>Writes the next slice with the length that it had in its cursor.</summary>
    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        var slice = LocalSnapshot.ReadSlice(_next.Payload, _omitted).Span;
        var copied = 0;
        try
        {
            foreach (var (position, place) in _omitted)
            {
                slice[copied..position].CopyTo(into.Take(position - copied));
                copied = position;
                if (_values.Read(place, into.Take(place.Length)) is { } damage)
                {
                    files.NamedDamage.Report(place.File); // The present state may need the value too.
                    throw SnapshotChunkReader.Damaged(damage);
                }
            }
        }
        finally
        {
            _values.CloseAll(); // An open file would keep its space after its deletion.
        }

        slice[copied..].CopyTo(into.Take(slice.Length - copied));
        _next = Read();
        Written = _next.Kind == SnapshotChunkKind.End ? new ByteReader(_next.Payload[sizeof(ulong)..]).I64() : 0;
        return _next.Kind != SnapshotChunkKind.End;
    }

    public void Close() => _values.CloseAll();

    private StateCursor Open()
    {
        var (_, version, payload) = Read();
        var reader = new ByteReader(payload);
        var header = SnapshotHeader.Read(ref reader, version)
            ?? throw SnapshotChunkReader.Damaged("its header is malformed");
        Read(); // The list of files.
        var sessions = Read().Payload;
        _next = Read();
        return new StateCursor(header, into => sessions.Span.CopyTo(into.Take(sessions.Length)), this, _next.Version);
    }

    private (SnapshotChunkKind Kind, byte Version, ReadOnlyMemory<byte> Payload) Read()
    {
        var (kind, version, payload) = _chunks.Next();
        if (kind == (byte)SnapshotChunkKind.Part)
        {
            var parts = new ByteWriter();
            for (; kind == (byte)SnapshotChunkKind.Part; (kind, version, payload) = _chunks.Next())
            {
                payload.Span.CopyTo(parts.Take(payload.Length));
            }

            payload.Span.CopyTo(parts.Take(payload.Length));
            payload = parts.Memory;
        }

        return ((SnapshotChunkKind)kind, version, payload);
    }
}
