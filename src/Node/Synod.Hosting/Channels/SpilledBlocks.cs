using System.Buffers;
using Synod.Hosting.Limits;

namespace Synod.Hosting.Channels;

/// <summary>
/// The oldest blocks of a <see cref="ClientOutbox"/>, which wait on the disk and no longer count in its budget. Only
/// the sender calls the methods.
/// </summary>
internal sealed class SpilledBlocks(ByteBudget budget) : IDisposable
{
    private readonly SpillQueue _queue = new(budget.Spill!);
    private long _bytes;

    /// <summary>What the disk has refused of the last block. It still counts, and follows the other bytes.</summary>
    private Block _refused;

    /// <summary>The bytes on the disk. Any thread may read it.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public bool IsEmpty => _queue.Bytes == 0 && TakesBlocks;

    public bool TakesBlocks => _refused.Bytes.IsEmpty;

    public async ValueTask AddAsync(Block block)
    {
        var added = await _queue.AddAsync(block.Bytes).ConfigureAwait(false);
        Volatile.Write(ref _bytes, _queue.Bytes);
        budget.Return(added);
        if (added < block.Bytes.Length)
        {
            _refused = block with { Bytes = block.Bytes[added..] };
            return;
        }
        block.Return();
    }

    /// <summary>Removes a block. One from the disk is short, because the budget does not count it.</summary>
    /// <exception cref="IOException">The disk fails.</exception>
    public async ValueTask<Block> TakeAsync()
    {
        if (_queue.Bytes == 0)
        {
            var last = _refused;
            _refused = default;
            return last;
        }
        var rented = ArrayPool<byte>.Shared.Rent(ClientOutbox.OwnBytes);
        var count = await _queue.TakeAsync(rented.AsMemory(0, ClientOutbox.OwnBytes)).ConfigureAwait(false);
        Volatile.Write(ref _bytes, _queue.Bytes);
        return new Block(rented.AsMemory(0, count), rented);
    }

    /// <summary>Discards the bytes on the disk.</summary>
    public void Dispose()
    {
        _queue.Dispose();
        Volatile.Write(ref _bytes, 0);
    }
}
