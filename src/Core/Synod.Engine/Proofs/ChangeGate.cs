using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>
/// Holds a change of voters back until a fresh <see cref="MemberVerdict"/> allows it. Only group 0 of a whole node has
/// proofs. The other groups follow its list.
/// </summary>
internal sealed class ChangeGate(MemberBoard board, TimeSpan heartbeatInterval)
{
    /// <summary>A verdict must last until the next decision of the core, which has a turn at every heartbeat.</summary>
    private readonly TimeSpan _freshFor = heartbeatInterval + TimeSpan.FromMilliseconds(150);

    /// <summary>The last verdict, if a change may still rest on it.</summary>
    public MemberVerdict? FreshAt(Instant now) =>
        board.Proofs?.Last is { } verdict && verdict.HoldsAt(now) && now - verdict.DecidedAt < _freshFor
            ? verdict
            : null;

    /// <summary>Returns why the list must not be proposed yet, or null.</summary>
    public MemberRefusal? RefusalOf(Instant now, MemberList list, MemberList next)
    {
        var before = list.Voters.Voters;
        if (board.Proofs is null || before.SequenceEqual(next.Voters.Voters))
        {
            return null;
        }
        if (VerdictOn(now, list, next) is not { } verdict)
        {
            return MemberRefusal.ChangeInProgress;
        }
        if (VoterOnlyIn(list, next) is var removed && removed != NodeId.None)
        {
            return verdict.CanRemove(removed, next.Voters.Voters) ? null : MemberRefusal.ChangeInProgress;
        }
        return !verdict.CanJoin(VoterOnlyIn(next, list), before) ? MemberRefusal.LearnerNotReady
            : verdict.AwaitsCopies(before) ? MemberRefusal.ChangeInProgress
            : null;
    }

    /// <summary>Asks for the proofs of a refused change, unless they are fresh.</summary>
    public void AskFor(Instant now, MemberList list, MemberList next)
    {
        if (VerdictOn(now, list, next) is null)
        {
            board.Proofs!.Ask(VoterOnlyIn(next, list));
        }
    }

    private static NodeId VoterOnlyIn(MemberList one, MemberList other) =>
        one.Voters.Voters.FirstOrDefault(voter => !other.Voters.IsVoter(voter));

    private MemberVerdict? VerdictOn(Instant now, MemberList list, MemberList next) =>
        FreshAt(now) is { } verdict && list.Voters.Voters.Concat(next.Voters.Voters).All(verdict.Members.Contains)
            ? verdict
            : null;
}
