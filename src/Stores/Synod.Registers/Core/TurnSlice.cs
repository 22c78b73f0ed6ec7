using Synod.Paxos;

namespace Synod.Registers.Core;

/// <summary>
/// Limits the time in which one turn computes changes. A script can take milliseconds, and hundreds can wait. In one
/// turn they would keep the actor from its packets, clients and probes for seconds, so it would look broken. Packets,
/// transactions and new rounds each get a slice, so that none of them starves the others.
/// </summary>
/// <param name="clock">See <see cref="RegisterEnvironment.Clock"/>. Without it, the time never ends.</param>
internal sealed class TurnSlice(Func<Instant>? clock)
{
    public static readonly TimeSpan Length = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan ScarceFor = TimeSpan.FromSeconds(1);

    /// <summary>The first question in this slice, or null before it. The clock is never behind it.</summary>
    private Instant? _began;

    /// <summary>It is at most <see cref="ScarceFor"/> ahead of the clock.</summary>
    private Instant _scarceUntil;

    /// <summary>Whether changes have lately had to wait for the processor.</summary>
    public bool IsScarce(Instant now) => now < _scarceUntil;

    public void Begin() => _began = null;

    /// <summary>Whether further changes must wait. The first of a slice never does.</summary>
    public bool IsOver()
    {
        var now = clock?.Invoke() ?? default;
        _began ??= now;
        Check.That(_began <= now && _scarceUntil <= now + ScarceFor);
        if (now - _began < Length)
        {
            return false;
        }
        _scarceUntil = now + ScarceFor;
        return true;
    }
}
