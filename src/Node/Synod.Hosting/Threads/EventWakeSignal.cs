namespace Synod.Hosting.Threads;

/// <summary>A wake signal for every platform.</summary>
internal sealed class EventWakeSignal : WakeSignal
{
    private readonly ManualResetEventSlim _event = new(false, spinCount: 0);

    /// <inheritdoc/>
    public override void Set() => _event.Set();

    /// <inheritdoc/>
    public override void Reset()
    {
        _event.Reset();
        Interlocked.MemoryBarrier();
    }

    /// <inheritdoc/>
    public override void Wait(TimeSpan timeout) => _event.Wait((int)Math.Ceiling(timeout.TotalMilliseconds));

    /// <inheritdoc/>
    public override void Dispose() => _event.Dispose();
}
