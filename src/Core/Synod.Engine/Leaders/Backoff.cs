using Synod.Paxos;

namespace Synod.Engine.Leaders;

/// <summary>
/// Rule 3 of the <see cref="LeaderChoice"/>. An overload moves with the leadership, so each change that it causes holds
/// the next leader in its place for longer. The holds add up to more than ten minutes, which thus have at most three
/// such changes.
/// </summary>
internal sealed class Backoff
{
    /// <summary>It exceeds the longest hold. Otherwise a lasting overload would get the shortest one again.</summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan[] s_holds =
        [TimeSpan.Zero, TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(8)];

    /// <summary>The changes in a row. It is always an index of <see cref="s_holds"/>.</summary>
    private int _changes;

    /// <summary>When they are forgotten. It never decreases.</summary>
    private Instant _forgottenAt;

    /// <summary>The end of the present leader's hold. It is never after the changes are forgotten.</summary>
    public Instant HoldsUntil { get; private set; }

    public int ChangesAt(Instant now) => now < _forgottenAt ? _changes : 0;

    /// <summary>Counts a change away from a leader in trouble, and holds its successor.</summary>
    public void Grow(Instant now)
    {
        _changes = Math.Min(ChangesAt(now) + 1, s_holds.Length - 1);
        Renew(now);
    }

    /// <summary>Begins the last hold again.</summary>
    public void Renew(Instant now)
    {
        Check.That(_changes > 0 && now + ForgottenAfter >= _forgottenAt);
        _forgottenAt = now + ForgottenAfter;
        HoldsUntil = now + s_holds[_changes];
        Check.That(HoldsUntil < _forgottenAt);
    }

    /// <summary>Ends the hold. The changes still count for the next one.</summary>
    public void Release() => HoldsUntil = default;
}
