namespace Synod.Paxos.Functional;

/// <summary>
/// The random wait after a refused attempt. Its upper limit, the window, doubles each time. Two proposers that try
/// again at once, or after equal waits, could outbid each other without end (Lamport 2001, §2.4).
/// </summary>
public sealed class Backoff
{
    private readonly TimeSpan _windowMin;
    private readonly TimeSpan _windowMax;

    /// <summary>Starts with the first window.</summary>
    /// <param name="windowMin">The first window.</param>
    /// <param name="windowMax">The longest window.</param>
    public Backoff(TimeSpan windowMin, TimeSpan windowMax)
    {
        Check.That(windowMin > TimeSpan.Zero && windowMin <= windowMax);
        (_windowMin, _windowMax, Window) = (windowMin, windowMax, windowMin);
    }

    /// <summary>The upper limit of the next wait.</summary>
    public TimeSpan Window { get; private set; }

    /// <summary>The next wait, always positive. The window doubles after it.</summary>
    /// <param name="draw">A random number, all 64 bits of it.</param>
    public TimeSpan Next(ulong draw)
    {
        // The high half of the product is uniform from 0 to just below the window.
        var wait = TimeSpan.FromTicks(1 + (long)Math.BigMul(draw, (ulong)Window.Ticks, out _));
        Window = Window > _windowMax / 2 ? _windowMax : Window * 2;
        return wait;
    }

    /// <summary>Starts again with the first window, after a success.</summary>
    public void Reset() => Window = _windowMin;

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer) => writer.WriteNumber((ulong)Window.Ticks);

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader) => Window = TimeSpan.FromTicks((long)reader.ReadNumber());
}
