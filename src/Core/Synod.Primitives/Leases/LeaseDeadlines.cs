namespace Synod.Primitives.Leases;

/// <summary>
/// Ends the leases that were not renewed in time, on one thread for the whole process. The timers of .NET need the
/// thread pool. If an application blocks that pool, they come after another process has taken its locks.
/// </summary>
internal static class LeaseDeadlines
{
    /// <summary>A wait does not count the time in which the machine sleeps, so none is longer than this.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(250);

    private static readonly object s_gate = new();
    private static readonly Dictionary<CancellationTokenSource, Deadline> s_deadlines = [];

    private static bool s_hasThread;

    /// <summary>Sets or replaces the deadline of a source. No callback may block.</summary>
    public static void CancelAfter(CancellationTokenSource source, TimeSpan duration, LeaseStart start)
    {
        var deadline = new Deadline(start, duration);
        if (deadline.Rest == TimeSpan.Zero)
        {
            source.Cancel(); // Otherwise the caller could return a lock that looks held.
            return;
        }
        lock (s_gate)
        {
            var isNew = !s_deadlines.ContainsKey(source);
            s_deadlines[source] = deadline;
            if (isNew)
            {
                source.Token.UnsafeRegister(static source => Forget((CancellationTokenSource)source!), source);
            }
            if (!s_hasThread)
            {
                new Thread(Run) { IsBackground = true, Name = "Synod leases" }.UnsafeStart();
                s_hasThread = true;
            }
            else if (deadline.Rest < WaitMax)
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
                var first = s_deadlines.Values.Min(static deadline => deadline.Rest);
                if (first == TimeSpan.Zero)
                {
                    List<CancellationTokenSource> due =
                        [.. from pair in s_deadlines where pair.Value.Rest == TimeSpan.Zero select pair.Key];
                    due.ForEach(static source => s_deadlines.Remove(source));
                    return due;
                }
                Monitor.Wait(s_gate, (int)Math.Ceiling(Math.Min(first.TotalMilliseconds, WaitMax.TotalMilliseconds)));
            }
            s_hasThread = false;
            return null;
        }
    }

    private readonly record struct Deadline(LeaseStart Start, TimeSpan Duration)
    {
        public TimeSpan Rest => Start.RestOf(Duration);
    }
}
