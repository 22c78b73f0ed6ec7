namespace Synod.Hosting.Threads;

/// <summary>
/// Wakes a sleeping thread. One thread waits, and any thread sets the signal. A signal that is set before the wait is
/// not lost, and several signals between two waits count as one.
/// </summary>
internal abstract class WakeSignal : IDisposable
{
    /// <summary>Creates the fastest implementation for this system.</summary>
    public static WakeSignal Create() => FutexWakeSignal.IsSupported ? new FutexWakeSignal() : new EventWakeSignal();

    /// <summary>Ends the current wait, or the next one at once. Any thread may call it.</summary>
    public abstract void Set();

    /// <summary>
    /// Clears the signal. After this call, the waiting thread sees everything that other threads wrote before they set
    /// the signal.
    /// </summary>
    public abstract void Reset();

    /// <summary>Sleeps until the signal is set, or until the timeout.</summary>
    /// <param name="timeout">The longest sleep; above zero.</param>
    public abstract void Wait(TimeSpan timeout);

    /// <inheritdoc/>
    public abstract void Dispose();
}
