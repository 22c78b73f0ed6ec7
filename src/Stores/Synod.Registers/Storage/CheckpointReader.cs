using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Expiry;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>Reads a checkpoint into an empty table.</summary>
internal sealed class CheckpointReader(IDisk disk, DataIdentity identity)
{
    private const int ReadBytes = 1 << 20;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private long _readUpTo;

    /// <summary>Reads a file.</summary>
    /// <param name="record">The record in the name of the file.</param>
    /// <param name="table">The table. After an error it contains a part of the file and must be discarded.</param>
    /// <param name="expiries">Receives the times since which the node knows the times to live.</param>
    /// <returns>Why the file cannot be used, or null.</returns>
    public string? Read(Slot record, RegisterTable table, ExpiryClock expiries)
    {
        (_start, _end, _readUpTo) = (0, 0, 0);
        var name = SnapshotName.Of(record);
        var chain = SnapshotChunk.FirstChain;
        var expected = CheckpointChunk.Header;
        try
        {
            while (true)
            {
                if (!Fill(name, SnapshotChunk.HeaderBytes))
                {
                    return "it is truncated";
                }
                var length = SnapshotChunk.LengthOf(_buffer.AsSpan(_start));
                if (length == 0)
                {
                    return Damaged;
                }
                if (!Fill(name, length))
                {
                    return "it is truncated";
                }
                var chunk = _buffer.AsMemory(_start, length);
                if (!SnapshotChunk.IsIntact(chunk.Span, ref chain))
                {
                    return Damaged;
                }
                _start += length;
                var (kind, version) = ((CheckpointChunk)chunk.Span[4], chunk.Span[5]);
                var error = version is 0 or > CheckpointHeader.Version ? "it has the format of another version of Synod"
                    : kind < expected ? Damaged
                    : Take(kind, record, chunk[SnapshotChunk.HeaderBytes..], table, expiries);
                if (error is not null || kind == CheckpointChunk.End)
                {
                    return error;
                }
                expected = CheckpointChunk.States;
            }
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    private string Damaged => $"the content after byte {_readUpTo - (_end - _start)} is damaged";

    private string? Take(
        CheckpointChunk kind, Slot record, ReadOnlyMemory<byte> payload, RegisterTable table, ExpiryClock expiries)
    {
        var none = default(RegisterCarry);
        return kind switch
        {
            CheckpointChunk.Header => !CheckpointHeader.TryRead(payload, out var header) ? Damaged
                : header.Identity != identity ? $"it belongs to the data directory {header.Identity}"
                : header.Record != record.Number ? $"it is the checkpoint after record {header.Record}"
                : null,
            CheckpointChunk.States => StateRecordCodec.TryApply(payload, table, expiries, ref none) ? null : Damaged,
            _ => null,
        };
    }

    /// <summary>Reads until the buffer holds this many unused bytes. False at the end of the file.</summary>
    private bool Fill(string name, int bytes)
    {
        while (_end - _start < bytes)
        {
            if (_start + bytes > _buffer.Length)
            {
                // A small file needs only a small buffer. One extra byte makes the end of the file visible.
                var least = (int)Math.Min(ReadBytes, disk.LengthOf(name) + 1);
                var larger = bytes > _buffer.Length ? new byte[Math.Max(bytes, least)] : _buffer;
                _buffer.AsSpan(_start, _end - _start).CopyTo(larger);
                (_buffer, _start, _end) = (larger, 0, _end - _start);
            }
            var count = disk.Read(name, _readUpTo, _buffer.AsSpan(_end));
            if (count == 0)
            {
                return false;
            }
            _end += count;
            _readUpTo += count;
        }
        return true;
    }
}
