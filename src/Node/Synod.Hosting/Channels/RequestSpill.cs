using System.Buffers;
using System.IO.Pipelines;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;

namespace Synod.Hosting.Channels;

/// <summary>
/// Applies the <see cref="SlowClientRule"/> to one long request. It moves the request to the disk, collects the missing
/// bytes there, and then returns it to its API. So other requests do not wait for a slow sender.
/// A request that finds no memory takes the same way, so it holds none while it waits for other requests.
/// </summary>
internal sealed class RequestSpill(ClientChannel channel, ByteBudget budget)
{
    /// <summary>A shorter request may keep its memory. The limit on connections bounds their sum.</summary>
    private const int KeptBytesMax = ClientOutbox.OwnBytes;

    /// <summary>A request returns at the end of each of its values, and each move copies all of it.</summary>
    private const int MovesMax = 8;

    private readonly SlowClientRule _rule = new(budget, channel.Time);
    private volatile bool _isOnDisk;
    private int _moves;

    /// <summary>Any thread may read it.</summary>
    public bool IsOnDisk => _isOnDisk;

    public static bool MayTake(IOpenRequest request) => request.Budget.Spill is not null && request.MissingBytes > 0
        && (request.LacksMemory || request.Received.Length + request.MissingBytes > KeptBytesMax);

    /// <summary>Awaits a read. The request is in memory again afterwards, and the result follows its bytes.</summary>
    public async ValueTask<ReadResult> ReadAsync(IOpenRequest request, Task<ReadResult> reading)
    {
        var isDue = request.LacksMemory || _rule.IsOverdue;
        if (_moves == MovesMax || !(isDue || await _rule.MustSpillAsync(reading).ConfigureAwait(false)))
        {
            return await reading.ConfigureAwait(false);
        }

        _moves++;
        var bytes = request.Received.Length + request.MissingBytes;
        using var queue = new SpillQueue(budget.Spill!);
        if (!await TryCopyAsync(request, queue).ConfigureAwait(false))
        {
            queue.Dispose(); // The stall rule now decides how long the client may keep the memory.
            return await reading.ConfigureAwait(false);
        }

        _isOnDisk = true;
        request.Release();
        var read = await CollectAsync(reading, queue, bytes).ConfigureAwait(false);
        await request.ReserveAsync(bytes, channel.Ending).ConfigureAwait(false);
        await LoadAsync(request, queue).ConfigureAwait(false);
        _isOnDisk = false;
        return read;
    }

    private static async Task<bool> TryCopyAsync(IOpenRequest request, SpillQueue queue)
    {
        await ConnectionThreads.LeaveSharedThreadAsync();
        using var piece = MemoryPool<byte>.Shared.Rent(SpillFile.SlotBytes);
        while (queue.Bytes < request.Received.Length)
        {
            var count = Math.Min(piece.Memory.Length, request.Received.Length - (int)queue.Bytes);
            request.Received.Slice((int)queue.Bytes, count).CopyTo(piece.Memory.Span);
            if (await queue.AddAsync(piece.Memory[..count]).ConfigureAwait(false) < count)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the first read that stays off the disk: it has the last bytes, or the disk is full.</summary>
    private async Task<ReadResult> CollectAsync(Task<ReadResult> reading, SpillQueue queue, int bytes)
    {
        var read = await reading.ConfigureAwait(false);
        while (queue.Bytes + read.Buffer.Length < bytes && !read.IsCanceled && !read.IsCompleted)
        {
            await ConnectionThreads.LeaveSharedThreadAsync();
            var before = queue.Bytes;
            foreach (var segment in read.Buffer)
            {
                if (await queue.AddAsync(segment).ConfigureAwait(false) < segment.Length)
                {
                    return new ReadResult(read.Buffer.Slice(queue.Bytes - before), false, false);
                }
            }

            channel.Input.AdvanceTo(read.Buffer.End);
            read = await channel.ReadAsync(isInRequest: true).ConfigureAwait(false);
        }

        // The request of a client that has left needs no memory again.
        return read.IsCompleted && queue.Bytes + read.Buffer.Length < bytes ? throw new EndOfStreamException() : read;
    }

    private async Task LoadAsync(IOpenRequest request, SpillQueue queue)
    {
        await ConnectionThreads.LeaveSharedThreadAsync();
        using var piece = MemoryPool<byte>.Shared.Rent(SpillFile.SlotBytes);
        try
        {
            while (queue.Bytes > 0)
            {
                var count = await queue.TakeAsync(piece.Memory).ConfigureAwait(false);
                request.Append(piece.Memory.Span[..count]);
            }
        }
        catch (IOException e)
        {
            channel.Abort($"its request cannot be read from the disk: {e.Message}");
            throw;
        }
    }
}
