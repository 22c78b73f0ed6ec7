namespace Synod.Hosting.Threads;

/// <summary>
/// A short run of work on one thread, such as the requests in one packet. Wakes of other threads wait for its end.
/// Otherwise the first item would wake a thread, and that thread would run a whole turn for one item.
/// </summary>
internal readonly ref struct Burst
{
    [ThreadStatic]
    private static Delayed? _ofThread;

    private readonly Delayed _delayed;

    private Burst(Delayed delayed) => _delayed = delayed;

    /// <summary>Begins a burst on this thread. Bursts can be nested.</summary>
    public static Burst Begin()
    {
        var delayed = _ofThread ??= new Delayed();
        delayed.Depth++;
        return new Burst(delayed);
    }

    /// <summary>Calls <paramref name="wake"/> at the end of this thread's burst.</summary>
    /// <param name="wake">The call.</param>
    /// <param name="delayedMax">The burst counts as full if it has this many calls.</param>
    /// <returns>False if there is no burst or it is full; the caller must then wake at once.</returns>
    public static bool TryDelay(Action wake, int delayedMax = int.MaxValue)
    {
        if (_ofThread is not { Depth: > 0, Wakes: var wakes } || wakes.Count >= delayedMax)
        {
            return false;
        }
        if (wakes.Count == 0 || !ReferenceEquals(wakes[^1], wake))
        {
            wakes.Add(wake);
        }
        return true;
    }

    /// <summary>Ends the burst.</summary>
    public void Dispose()
    {
        if (--_delayed.Depth == 0)
        {
            WakeNow();
        }
    }

    /// <summary>Makes the delayed calls of this thread, although its burst may go on.</summary>
    internal static void WakeNow()
    {
        // A wake can run other work on this thread, and that work can have a burst of its own.
        for (var wakes = _ofThread?.Wakes; wakes is [var wake, ..];)
        {
            wakes.RemoveAt(0);
            wake();
        }
    }

    private sealed class Delayed
    {
        public List<Action> Wakes { get; } = [];

        public int Depth { get; set; }
    }
}
