using System.Diagnostics;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Limits the number of open calls, because each one uses memory. A call above the limit is refused at once. Calls that
/// wait for other clients can use only nine tenths, so that unlocks and lease renewals, which end the waiting, are
/// still accepted.
/// </summary>
internal sealed class OpenCalls(int callsMax)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly int _waitingMax = callsMax - (callsMax / 10);
    private int _open;
    private int _waiting;
    private int _direct;

    /// <summary>The open direct calls. They show the load, unlike streams, which can be idle for days.</summary>
    public int Direct => Volatile.Read(ref _direct);

    /// <summary>Counts a new direct call. Returns false if it must be refused.</summary>
    public bool TryEnterDirect()
    {
        if (!TryEnter(waits: false))
        {
            return false;
        }
        Interlocked.Increment(ref _direct);
        return true;
    }

    /// <summary>Counts the end of a direct call.</summary>
    public void LeaveDirect()
    {
        Interlocked.Decrement(ref _direct);
        Leave(waits: false);
    }

    /// <summary>Counts a new call.</summary>
    /// <param name="waits">Whether the call may wait for other clients.</param>
    /// <returns>False if the call must be refused. Then it is not counted.</returns>
    public bool TryEnter(bool waits)
    {
        if (!TryCount(ref _open, callsMax))
        {
            return false;
        }
        if (!waits || TryCount(ref _waiting, _waitingMax))
        {
            return true;
        }
        Interlocked.Decrement(ref _open);
        return false;
    }

    /// <summary>Counts the end of a call.</summary>
    public void Leave(bool waits)
    {
        if (waits)
        {
            Interlocked.Decrement(ref _waiting);
        }
        Interlocked.Decrement(ref _open);
    }

    /// <summary>Waits until no call is open, or until the time limits.</summary>
    /// <param name="within">The limit for calls that end by themselves.</param>
    /// <param name="waitingWithin">The limit for calls that wait for other clients. They were told to end, and still
    /// need to send their status.</param>
    public async Task EndedAsync(TimeSpan within, TimeSpan waitingWithin)
    {
        var started = Stopwatch.GetTimestamp();
        bool isAnyOpen;
        do
        {
            var elapsed = Stopwatch.GetElapsedTime(started);
            isAnyOpen = (elapsed < within && Volatile.Read(ref _open) > 0)
                || (elapsed < waitingWithin && Volatile.Read(ref _waiting) > 0);
            // One more pause after the last call, because its status is written after the call has returned.
            await Task.Delay(CheckInterval).ConfigureAwait(false);
        }
        while (isAnyOpen);
    }

    private static bool TryCount(ref int count, int max)
    {
        if (Interlocked.Increment(ref count) <= max)
        {
            return true;
        }
        Interlocked.Decrement(ref count);
        return false;
    }
}
