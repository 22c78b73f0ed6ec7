using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>The phases of a node's life.</summary>
internal enum NodePhase
{
    /// <summary>The node belongs to no cluster yet.</summary>
    Starting,

    /// <summary>The node lacks data or its vote, and gets them without an operator.</summary>
    Joining,

    /// <summary>
    /// Every store has all that was acknowledged before the node's start. The node votes, unless it is meant to stay a
    /// learner. So another member may stop, or lose its disk.
    /// </summary>
    Ready,

    /// <summary>A store is missing, has stopped, or cannot serve. The other stores continue.</summary>
    Degraded,

    /// <summary>No store serves any more.</summary>
    Stopped,
}

/// <summary>The state of a node with all its stores. Probes, health checks and status pages only show it.</summary>
/// <param name="Phase">The phase.</param>
/// <param name="Problem">Why the node is not ready, in one line; null if it is.</param>
/// <param name="Stores">The keys, then all other stores of the cluster.</param>
/// <param name="FailuresTolerated">
/// How many of the voters that are ready can fail while the others remain a majority.
/// </param>
internal sealed record NodeState(
    NodePhase Phase, string? Problem, IReadOnlyList<StoreStatus> Stores, int FailuresTolerated)
{
    /// <summary>The phase as probes and logs write it.</summary>
    public string PhaseText => Phase.ToString().ToLowerInvariant();

    /// <summary>Decides the state of a node.</summary>
    /// <param name="self">The node.</param>
    /// <param name="board">The board of group 0.</param>
    /// <param name="stores">The keys, then all other stores of the cluster.</param>
    /// <param name="fault">Why the node has stopped, or null.</param>
    public static NodeState Of(NodeId self, MemberBoard board, IReadOnlyList<StoreStatus> stores, string? fault) =>
        Of(self, board, stores, fault, static members => [.. members]);

    /// <inheritdoc cref="Of(NodeId, MemberBoard, IReadOnlyList{StoreStatus}, string)"/>
    /// <remarks>The last argument selects the members that have proved that they can do the work.</remarks>
    internal static NodeState Of(
        NodeId self, MemberBoard board, IReadOnlyList<StoreStatus> stores, string? fault,
        Func<IEnumerable<NodeId>, List<NodeId>> able)
    {
        if (fault is not null)
        {
            return new NodeState(NodePhase.Stopped, fault, stores, 0);
        }
        if (board.List is not { } list)
        {
            var reason = board.FoundingObstacle ?? "the first start waits for all members";
            return new NodeState(NodePhase.Starting, reason, stores, 0);
        }
        var troubled = stores.Where(static store => store.Condition != StoreCondition.Ready).ToList();
        var (phase, problem) =
            list.Find(self)?.Role is null or MemberRole.Leaving ? (NodePhase.Degraded, "this member is being removed")
            : troubled.Count == 0 && !board.HasSettled ? (NodePhase.Joining, "waits until the voters are complete")
            : troubled.Count == 0 ? (NodePhase.Ready, null)
            : (troubled.TrueForAll(static store => store.Condition == StoreCondition.Incomplete)
                ? NodePhase.Joining : NodePhase.Degraded, string.Join("; ", troubled));
        return new NodeState(phase, problem, stores, new SpareVoters(list, board, able).Count(self, phase));
    }

    /// <summary>Whether a member counts as ready without a vote.</summary>
    /// <param name="first">The board of group 0.</param>
    /// <param name="member">The member.</param>
    public static bool StaysLearner(MemberBoard first, NodeId member) =>
        first.List?.Find(member)?.Role == MemberRole.Learner;

    /// <inheritdoc/>
    public override string ToString() => Problem is null ? PhaseText : $"{PhaseText}: {Problem}";
}
