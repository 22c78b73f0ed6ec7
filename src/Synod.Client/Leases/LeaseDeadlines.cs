using System.Diagnostics;

namespace Synod.Client.Leases;

/// <summary>
/// Ends the leases that were not renewed in time, on one thread for the whole process. The timers of .NET need the
/// thread pool. If an application blocks that pool, they come after another process has taken its locks.
/// </summary>
internal static class LeaseDeadlines
{
    private static readonly long s_began = Stopwatch.GetTimestamp();
    private static readonly object s_gate = new();
    private static readonly Dictionary<CancellationTokenSource, TimeSpan> s_deadlines = [];

    /// <summary>When the thread looks at the deadlines again; null if there is no thread.</summary>
    private static TimeSpan? s_nextCheck;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(s_began);

    /// <summary>Like <see cref="CancellationTokenSource.CancelAfter(TimeSpan)"/>. No callback may block.</summary>
    public static void CancelAfter(CancellationTokenSource source, TimeSpan delay)
    {
        if (delay <= TimeSpan.Zero)
        {
            source.Cancel(); // Otherwise the caller could return a lock that looks held.
            return;
        }
        var deadline = Now + delay;
        lock (s_gate)
        {
            var isNew = !s_deadlines.ContainsKey(source);
            s_deadlines[source] = deadline;
            if (isNew)
            {
                source.Token.UnsafeRegister(static source => Forget((CancellationTokenSource)source!), source);
            }
            if (s_nextCheck is null)
            {
                new Thread(Run) { IsBackground = true, Name = "Synod leases" }.UnsafeStart();
                s_nextCheck = deadline;
            }
            else if (deadline < s_nextCheck)
            {
                Monitor.Pulse(s_gate);
            }
        }
    }

    private static void Forget(CancellationTokenSource source)
    {
        lock (s_gate)
        {
            s_deadlines.Remove(source);
        }
    }

    private static void Run()
    {
        while (WaitForDue() is { } due)
        {
            foreach (var source in due)
            {
                try
                {
                    source.Cancel();
                }
                catch (AggregateException)
                {
                    // All callbacks have run. An exception on this thread would end the process.
                }
            }
        }
    }

    /// <returns>The sources whose deadline has passed; null if no source is left, which ends the thread.</returns>
    private static List<CancellationTokenSource>? WaitForDue()
    {
        lock (s_gate)
        {
            while (s_deadlines.Count > 0)
            {
                var (now, first) = (Now, s_deadlines.Values.Min());
                if (first <= now)
                {
                    var due = s_deadlines.Where(pair => pair.Value <= now).Select(static pair => pair.Key).ToList();
                    due.ForEach(static source => s_deadlines.Remove(source));
                    return due;
                }
                s_nextCheck = first;
                Monitor.Wait(s_gate, (int)Math.Min(int.MaxValue, Math.Ceiling((first - now).TotalMilliseconds)));
            }
            s_nextCheck = null;
            return null;
        }
    }
}
