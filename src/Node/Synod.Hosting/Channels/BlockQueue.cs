using System.Buffers;
using Synod.Hosting.Serving;

namespace Synod.Hosting.Channels;

/// <summary>The bytes of one write to a socket.</summary>
/// <param name="Bytes">The bytes.</param>
/// <param name="Rented">Their array, if it belongs to the shared pool.</param>
internal readonly record struct Block(ReadOnlyMemory<byte> Bytes, byte[]? Rented)
{
    public void Return()
    {
        if (Rented is not null)
        {
            ArrayPool<byte>.Shared.Return(Rented);
        }
    }
}

/// <summary>
/// Joins short messages into one write, and splits long ones, so that a slow client shows its progress. An empty queue
/// holds no buffer. One thread at a time may use it.
/// </summary>
internal sealed class BlockQueue : IBufferWriter<byte>
{
    public const int BlockBytesMax = StallRule.ProgressBytesMin;

    private const int BlockBytesMin = 4 << 10;

    /// <summary>A shorter message is cheaper to copy than to send with a write of its own.</summary>
    private const int SharedBytesMin = 16 << 10;

    /// <summary>Shorter writes would cost thread switches, and the system queues this much anyway.</summary>
    public const int SharedBlockBytesMax = 256 << 10;

    private readonly Queue<Block> _full = new();
    private byte[] _open = [];
    private int _openBytes;

    public long Bytes { get; private set; }

    /// <summary>Adds bytes that never change.</summary>
    public void Share(ReadOnlyMemory<byte> bytes, int blockBytes)
    {
        if (bytes.Length < SharedBytesMin)
        {
            this.Write(bytes.Span);
            return;
        }
        EndBlock();
        Bytes += bytes.Length;
        for (var at = 0; at < bytes.Length; at += blockBytes)
        {
            _full.Enqueue(new Block(bytes.Slice(at, Math.Min(blockBytes, bytes.Length - at)), null));
        }
    }

    /// <summary>Removes the oldest block. It is empty if there is none.</summary>
    public Block Take()
    {
        var block = _full.TryDequeue(out var full) ? full : TakeOpen();
        Bytes -= block.Bytes.Length;
        return block;
    }

    public void Advance(int count) => (_openBytes, Bytes) = (_openBytes + count, Bytes + count);

    public Span<byte> GetSpan(int sizeHint = 0) => Open(sizeHint).AsSpan(_openBytes);

    public Memory<byte> GetMemory(int sizeHint = 0) => Open(sizeHint).AsMemory(_openBytes);

    private byte[] Open(int sizeHint)
    {
        var wanted = Math.Max(1, sizeHint);
        if (_open.Length - _openBytes >= wanted)
        {
            return _open;
        }
        // A block begins small, because thousands of connections can each have one short event.
        var length = _open.Length == 0 ? BlockBytesMin : BlockBytesMax;
        if (_openBytes + wanted > BlockBytesMax)
        {
            EndBlock();
        }
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(wanted, length));
        var small = TakeOpen();
        small.Bytes.CopyTo(larger);
        small.Return();
        (_open, _openBytes) = (larger, small.Bytes.Length);
        return larger;
    }

    private void EndBlock()
    {
        if (_openBytes > 0)
        {
            _full.Enqueue(TakeOpen());
        }
    }

    private Block TakeOpen()
    {
        var block = new Block(_open.AsMemory(0, _openBytes), _open.Length == 0 ? null : _open);
        (_open, _openBytes) = ([], 0);
        return block;
    }
}
