using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>
/// Limits the time in which one turn computes changes. A script can take milliseconds, and hundreds can wait. In one
/// turn they would keep the actor from its packets, clients and probes for seconds, so it would look broken.
/// </summary>
/// <param name="clock">See <see cref="RegisterEnvironment.Clock"/>. Without it, the time never ends.</param>
internal sealed class TurnSlice(Func<Instant>? clock)
{
    public static readonly TimeSpan Length = TimeSpan.FromMilliseconds(20);

    /// <summary>The first question of this turn, or null before it. The clock is never behind it.</summary>
    private Instant? _began;

    public void BeginTurn() => _began = null;

    /// <summary>Whether further changes must wait. The first of a turn never does.</summary>
    public bool IsOver()
    {
        var now = clock?.Invoke() ?? default;
        _began ??= now;
        Check.That(_began <= now);
        return now - _began >= Length;
    }
}
