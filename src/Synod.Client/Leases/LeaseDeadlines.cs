using System.Collections.Concurrent;

namespace Synod.Client.Leases;

/// <summary>
/// Ends the leases that were not renewed in time. It has a thread of its own, because timers need the thread pool. A
/// blocked pool stops the renewals, and with a timer the holder would not learn that its lock has gone to another one.
/// </summary>
internal static class LeaseDeadlines
{
    /// <summary>Limits how often all leases are checked.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan PauseMax = TimeSpan.FromHours(1);

    private static readonly ConcurrentDictionary<RenewedLease, bool> s_leases = new();
    private static readonly AutoResetEvent s_added = new(initialState: false);

    static LeaseDeadlines() => new Thread(Run) { IsBackground = true, Name = "Synod lease deadlines" }.UnsafeStart();

    /// <summary>Checks a lease until it ends.</summary>
    public static void Add(RenewedLease lease)
    {
        s_leases[lease] = true;
        lease.Ended.UnsafeRegister(_ => s_leases.TryRemove(lease, out var _), null);
        s_added.Set();
    }

    private static void Run()
    {
        while (true)
        {
            Thread.Sleep(PauseMin);
            s_added.WaitOne(EndOverdue());
        }
    }

    /// <returns>The time until the next deadline.</returns>
    private static TimeSpan EndOverdue()
    {
        var pause = PauseMax;
        foreach (var (lease, _) in s_leases)
        {
            var left = lease.TimeLeft;
            if (left == TimeSpan.Zero)
            {
                lease.MarkLost();
            }
            else if (left < pause)
            {
                pause = left;
            }
        }
        return pause;
    }
}
