using Synod.Node.Limits;

namespace Synod.Hosting.Limits;

/// <summary>
/// Counts the bytes that clients hold together for one purpose. A caller can try to take bytes, take them even above
/// the limit, or wait for room. Any thread may call it.
/// </summary>
internal class ByteBudget
{
    private readonly Func<long> _bytesMax;
    private long _bytes;
    private int _wants;
    private TaskCompletionSource? _room;
    private TaskCompletionSource? _shortage;

    /// <summary>Creates a budget with a constant limit.</summary>
    public ByteBudget(long bytesMax) => _bytesMax = () => bytesMax;

    /// <summary>Creates a budget whose limit can fall.</summary>
    public ByteBudget(Func<long> bytesMax) => _bytesMax = bytesMax;

    /// <summary>Creates a budget that follows a share, and reports its bytes there.</summary>
    public ByteBudget(MemoryShare share)
    {
        ArgumentNullException.ThrowIfNull(share);
        (_bytesMax, share.Used) = (() => share.BytesMax, () => Bytes);
    }

    /// <summary>Takes the bytes of slow clients while the budget is short; null if they stay in memory.</summary>
    public SpillFile? Spill { get; init; }

    /// <summary>The limit.</summary>
    public long BytesMax => _bytesMax();

    /// <summary>The bytes that are taken.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The free bytes; negative above the limit.</summary>
    public long FreeBytes => BytesMax - Bytes;

    /// <summary>Whether the limit is exceeded.</summary>
    public bool IsFull => FreeBytes < 0;

    /// <summary>Whether less than a quarter is free.</summary>
    public bool IsShort => IsShortWithout(0);

    /// <summary>The most bytes that leave a quarter free.</summary>
    public long ShortAboveBytes => BytesMax / 4 * 3;

    /// <summary>Takes bytes if they are free. Otherwise it takes nothing.</summary>
    public virtual bool TryTake(long bytes)
    {
        for (var taken = Bytes; bytes <= BytesMax - taken; taken = Bytes)
        {
            if (Interlocked.CompareExchange(ref _bytes, taken + bytes, taken) == taken)
            {
                ReportShortage();
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Takes bytes for a caller that holds some already. It may exceed the limit unless the others alone make the
    /// budget <see cref="IsShort"/>, because only then are stalled clients disconnected. Otherwise a long request could
    /// be refused at every retry. The caller must limit its own bytes.
    /// </summary>
    /// <param name="bytes">The further bytes.</param>
    /// <param name="ownBytes">The bytes that the caller holds.</param>
    public bool TryTakeMore(long bytes, long ownBytes)
    {
        for (var taken = Bytes; bytes <= BytesMax - taken || taken - ownBytes <= ShortAboveBytes; taken = Bytes)
        {
            if (Interlocked.CompareExchange(ref _bytes, taken + bytes, taken) == taken)
            {
                ReportShortage();
                return true;
            }
        }
        return false;
    }

    /// <summary>Takes bytes even above the limit, because they are in use already.</summary>
    /// <returns>All bytes that are taken now.</returns>
    public long Take(long bytes)
    {
        var taken = Interlocked.Add(ref _bytes, bytes);
        ReportShortage();
        return taken;
    }

    /// <summary>Frees bytes.</summary>
    public virtual void Return(long bytes)
    {
        var taken = Interlocked.Add(ref _bytes, -bytes);
        if (Volatile.Read(ref _room) is not null && taken <= BytesMax)
        {
            Interlocked.Exchange(ref _room, null)?.SetResult();
        }
    }

    /// <summary>Notes that a client cannot get memory, because other clients hold it.</summary>
    internal void Want() => Interlocked.Increment(ref _wants);

    /// <summary>Returns a check whether a client waits for memory, or has wanted some since the last check.</summary>
    internal Func<bool> WatchDemand()
    {
        var seen = Volatile.Read(ref _wants);
        return () => seen != (seen = Volatile.Read(ref _wants)) || (IsFull && Volatile.Read(ref _room) is not null);
    }

    internal bool IsShortWithout(long ownBytes) => Bytes - ownBytes > ShortAboveBytes;

    /// <summary>Waits for the end of <see cref="IsFull"/>. It takes nothing, so other callers can be faster.</summary>
    public Task WaitAsync(CancellationToken cancellationToken)
    {
        if (!IsFull)
        {
            return Task.CompletedTask;
        }
        var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var room = Interlocked.CompareExchange(ref _room, fresh, null) ?? fresh;
        // Bytes that were returned before the exchange have woken no waiter.
        return IsFull ? room.Task.WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Like <see cref="WaitAsync"/>, but it waits again if other callers have been faster.</summary>
    public async Task WaitForTurnAsync(CancellationToken cancellationToken)
    {
        while (IsFull)
        {
            await WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for <see cref="IsShort"/>. A limit that falls is noticed only by the next take.</summary>
    public Task WhenShort()
    {
        if (Volatile.Read(ref _shortage) is not { } shortage)
        {
            var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            shortage = Interlocked.CompareExchange(ref _shortage, fresh, null) ?? fresh;
        }
        return IsShort ? Task.CompletedTask : shortage.Task;
    }

    private void ReportShortage()
    {
        if (Volatile.Read(ref _shortage) is not null && IsShort)
        {
            Interlocked.Exchange(ref _shortage, null)?.SetResult();
        }
    }
}
