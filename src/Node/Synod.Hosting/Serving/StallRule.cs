namespace Synod.Hosting.Serving;

/// <summary>
/// Decides when a client has kept memory for too long, by one rule for all APIs (decision 0034). Only time spent
/// waiting for the client counts. A pause of this process counts as one check at most.
/// </summary>
/// <param name="blocksOthers">Whether other clients need the memory that this client holds.</param>
internal sealed class StallRule(Func<bool> blocksOthers)
{
    /// <summary>Less than this is no progress. Otherwise a client could keep its memory with single bytes.</summary>
    public const int ProgressBytesMin = 64 * 1024;

    /// <summary>The time between two checks.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The default of <see cref="BlockingMax"/>.</summary>
    public static readonly TimeSpan BlockingMaxDefault = TimeSpan.FromSeconds(10);

    /// <summary>The limit while others wait. The first check can directly follow a progress, so it takes two.</summary>
    private static readonly TimeSpan AwaitedMax = 2 * CheckInterval;

    private bool _isAwaited;
    private long _stalledTicks;
    private long _transferTicks;
    private long _delayingTicks;
    private long _movedBytes;

    /// <summary>The longest time without progress while other clients need the memory.</summary>
    public TimeSpan BlockingMax { get; set; } = BlockingMaxDefault;

    /// <summary>The longest time without progress, even if there is enough memory.</summary>
    public TimeSpan StalledMax { get; init; } = TimeSpan.MaxValue;

    /// <summary>The longest time for one transfer, even with progress.</summary>
    public TimeSpan TransferMax { get; init; } = TimeSpan.MaxValue;

    /// <summary>The longest time for one transfer while other clients need the memory, even with progress.</summary>
    internal TimeSpan? DelayingMax { get; init; }

    /// <summary>Whether other clients wait for the memory now. It is asked once for each check.</summary>
    internal Func<bool>? IsAwaited { get; init; }

    /// <summary>Whether no other client holds much memory, so that a slow transfer delays none.</summary>
    internal Func<bool>? IsAlone { get; init; }

    /// <summary>The time since the last progress.</summary>
    public TimeSpan Stalled => new(Volatile.Read(ref _stalledTicks));

    /// <summary>Whether the client must be disconnected.</summary>
    public bool IsBroken => Stalled >= StalledMax || Volatile.Read(ref _transferTicks) >= TransferMax.Ticks
        || Volatile.Read(ref _delayingTicks) >= DelayingMax?.Ticks || (Stalled >= BlockingMax && blocksOthers())
        || (Stalled >= AwaitedMax && _isAwaited);

    /// <summary>Begins the next transfer.</summary>
    public void Restart() => (_stalledTicks, _transferTicks, _delayingTicks, _movedBytes) = (0, 0, 0, 0);

    /// <summary>Counts bytes that the client has sent or read. Returns whether they complete a progress.</summary>
    public bool Moved(long bytes)
    {
        if ((_movedBytes += bytes) < ProgressBytesMin)
        {
            return false;
        }
        _movedBytes = 0;
        Volatile.Write(ref _stalledTicks, 0);
        return true;
    }

    /// <summary>Counts time in which the node has waited for the client.</summary>
    public void Waited(TimeSpan time)
    {
        Interlocked.Add(ref _stalledTicks, time.Ticks);
        Interlocked.Add(ref _transferTicks, time.Ticks);
        _isAwaited = IsAwaited?.Invoke() == true;
        if (DelayingMax is not null && blocksOthers() && (_isAwaited || IsAlone?.Invoke() != true))
        {
            Interlocked.Add(ref _delayingTicks, time.Ticks);
        }
        else
        {
            EndDelay();
        }
    }

    /// <summary>The client has freed its memory. So a steady stream does not count as one endless transfer.</summary>
    internal void EndDelay() => Volatile.Write(ref _delayingTicks, 0);

    /// <summary>Waits for a read or write, without its result. Returns false if the rule is broken before.</summary>
    public async Task<bool> TryWaitAsync(Task transfer, TimeProvider time)
    {
        var interval = BlockingMax < CheckInterval ? BlockingMax : CheckInterval;
        while (!transfer.IsCompleted)
        {
            if (IsBroken)
            {
                return false;
            }
            var began = time.GetTimestamp();
            await transfer.WaitAsync(interval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Waited(transfer.IsCompleted && time.GetElapsedTime(began) is var took && took < interval ? took : interval);
        }
        return true;
    }
}
