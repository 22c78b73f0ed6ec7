using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Decides whether the other groups still need a member that group 0 removes. The newest list of any copy counts,
/// because each single copy can be outdated.
/// </summary>
/// <param name="board">The board of group 0.</param>
/// <param name="progress">The reports of the peers.</param>
/// <param name="isAwaited">Whether a member is a peer that can report now.</param>
internal sealed class GroupVotes(MemberBoard board, ChangeProgress progress, Func<NodeId, bool> isAwaited)
{
    /// <summary>Whether switching a removed member off could harm a group, or a peer may yet report that.</summary>
    public bool MayNeed(NodeId member) =>
        board.List!.Members.Any(peer => isAwaited(peer.Id) && !progress.HasHeard(peer.Id))
        || progress.Numbers.Any(group => MayNeed(group, member));

    /// <summary>A group drops a removed voter only when it has more voters than group 0.</summary>
    public bool WouldKeep(MemberList list, MemberList next) => board.Groups.Any(group =>
        group.RecentView?.List.Voters is { } voters && voters.Voters.Count <= next.Voters.Voters.Count
        && list.Voters.Voters.Except(next.Voters.Voters)
            .Any(removed => voters.IsVoter(removed) && MayNeed(group.Group, removed)));

    private bool MayNeed(uint group, NodeId member)
    {
        if (progress.NewestOf(group) is not var (list, hasLeader))
        {
            // The founders are the voters of that moment.
            return board.Catalogue.Stores.Any(store => store.HasLog && store.Number == group)
                && board.List!.PreviousVoters?.IsVoter(member) == true;
        }
        return list.Find(member)?.Role switch
        {
            MemberRole.Voter => !RunsWithout(progress.OwnCopyOf(group), list, member),
            null => false,

            // Until the new voters have a leader, a power failure can bring its vote back.
            _ when !hasLeader && list.PreviousVoters?.IsVoter(member) == true => true,
            MemberRole.Leaving => false,
            _ => list.Followed < WithoutVoteSince(member), // Under an earlier list, its promotion may have begun.
        };
    }

    /// <summary>The number of a list of group 0 from which on a member is known to have had no vote.</summary>
    private ulong WithoutVoteSince(NodeId member) => board.List!.PreviousVoters switch
    {
        null => 0,
        var previous when previous.IsVoter(member) => board.List.Voters.Number,
        var previous => previous.Number,
    };

    /// <summary>
    /// A group that runs without a voter loses nothing when it is switched off. But until the group has dropped a
    /// surplus vote, it can need a larger majority than group 0.
    /// </summary>
    private bool RunsWithout(MemberBoard? copy, MemberList newest, NodeId voter) =>
        copy?.RecentView is { } view && view.List.Voters.Number == newest.Voters.Number
        && !view.KeepingUp.Contains(voter) && copy.BeforeChange?.Contains(voter) != true
        && view.List.Voters.Voters.Count <= board.List!.Voters.Voters.Count
        && view.HasQuorumWithout(view.List.Find(voter)!, view.List.Voters.Voters.Count);
}
