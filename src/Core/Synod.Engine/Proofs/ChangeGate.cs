using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>
/// Holds a change of voters back until a fresh <see cref="MemberVerdict"/> allows it. Only group 0 of a whole node has
/// proofs. The other groups follow its list.
/// </summary>
internal sealed class ChangeGate(MemberBoard board)
{
    /// <summary>A refused change asks again after this time.</summary>
    private static readonly TimeSpan FreshFor = TimeSpan.FromMilliseconds(250);

    /// <summary>The last verdict, if it still holds. That is enough to pass over a learner.</summary>
    public MemberVerdict? HeldAt(Instant now) => board.Proofs?.Last is { } last && last.HoldsAt(now) ? last : null;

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

    /// <summary>Asks for the proofs of a change, unless they are fresh.</summary>
    public void AskFor(Instant now, MemberList list, MemberList next)
    {
        if (VerdictOn(now, list, next) is null)
        {
            board.Proofs?.Ask(VoterOnlyIn(next, list));
        }
    }

    private static NodeId VoterOnlyIn(MemberList one, MemberList other) =>
        one.Voters.Voters.FirstOrDefault(voter => !other.Voters.IsVoter(voter));

    private MemberVerdict? VerdictOn(Instant now, MemberList list, MemberList next) =>
        HeldAt(now) is { } verdict && now - verdict.DecidedAt < FreshFor
            && list.Voters.Voters.Concat(next.Voters.Voters).All(verdict.Members.Contains)
            ? verdict
            : null;
}
