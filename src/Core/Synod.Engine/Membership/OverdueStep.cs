using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Lets a follower propose the step towards the members of group 0 that its leader does not take. Group 0 can hang on
/// the leader's node alone, and that leader would then never learn of a change, even of its own removal.
/// </summary>
internal sealed class OverdueStep(TimeSpan electionTimeout)
{
    private const int PatienceTimeouts = 2;

    private ulong _number;
    private Instant _dueAt = Instant.Never;

    /// <param name="now">The time of the turn.</param>
    /// <param name="view">Null unless this node follows a leader.</param>
    /// <returns>The list to propose now, or null.</returns>
    public MemberList? Take(Instant now, MembershipView? view)
    {
        if (view?.Target is not { } target || LeaderSteps.Follow(view, target) is not { } step)
        {
            _dueAt = Instant.Never;
            return null;
        }
        if (_dueAt == Instant.Never || step.Number != _number)
        {
            _number = step.Number;
            _dueAt = now + (electionTimeout * PatienceTimeouts);
        }
        if (now < _dueAt)
        {
            return null;
        }
        _dueAt = Instant.Never;
        return step;
    }
}
