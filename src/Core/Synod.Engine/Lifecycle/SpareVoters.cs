using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Counts the voters that can fail. A proof can be seconds old, so a voter must also be connected and ready now.
/// </summary>
/// <param name="list">The list of group 0.</param>
/// <param name="board">Its board.</param>
/// <param name="able">Selects the members that have proved that they can do the work.</param>
internal sealed class SpareVoters(MemberList list, MemberBoard board, Func<IEnumerable<NodeId>, List<NodeId>> able)
{
    public int Count(NodeId self, NodePhase phase) =>
        Math.Min(board.Groups.Prepend(board).Min(FailuresBeforeChange), FailuresOf(self, phase));

    /// <summary>
    /// A log needs the voters of its last leader until those of the list have one. A group may not have followed the
    /// list yet, and a power failure can take any log back to these voters.
    /// </summary>
    private int FailuresBeforeChange(MemberBoard log) =>
        log.RecentView?.List.Voters is { } led && !led.Voters.SequenceEqual(list.Voters.Voters)
            ? BeyondMajority(led, [.. PresentIn(log)])
            : int.MaxValue;

    /// <summary>
    /// An added voter counts for the majority before its copies are complete, if the earlier voters have enough.
    /// </summary>
    private int FailuresOf(NodeId self, NodePhase phase)
    {
        var catalogue = board.Catalogue;
        var running = PresentIn(board).Where(voter => voter == self
            ? phase is NodePhase.Ready or NodePhase.Joining
            : catalogue.IsRunningOn(voter)).ToList();
        var ready = running.FindAll(voter => voter == self ? phase == NodePhase.Ready : catalogue.IsReadyOn(voter));
        var ofEarlier = list.PreviousVoters is { } earlier && earlier.Voters.All(list.Voters.IsVoter)
            ? Math.Min(BeyondMajority(earlier, ready), BeyondMajority(list.Voters, [.. running.Union(Added(earlier))]))
            : 0;
        return Math.Max(ofEarlier, BeyondMajority(list.Voters, ready));

        // A member gets its vote only if it keeps up. This node can have the list before a heartbeat that shows that.
        IEnumerable<NodeId> Added(Configuration before) =>
            board.BeforeChange is null && board.View?.List.Number == list.Number
                ? []
                : list.Voters.Voters.Where(voter => !before.IsVoter(voter) && catalogue.IsRunningOn(voter));
    }

    /// <summary>A voter that has asked to stop with its vote is still connected, but can end at any moment.</summary>
    private static IEnumerable<NodeId> PresentIn(MemberBoard log) =>
        log.ReadyVoters.Union(log.BeforeChange ?? []).Except((log.Followed ?? log).Pausing);

    private int BeyondMajority(Configuration voters, List<NodeId> members) =>
        Math.Max(0, able(members.Where(voters.IsVoter)).Count - (voters.Voters.Count / 2) - 1);
}
