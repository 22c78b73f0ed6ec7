using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>
/// Decides whether a node's copy of a log is ready. One linearizable read shows that the copy has all that was
/// acknowledged before the node's start. That must also be on its disk, because it may be the only survivor of a power
/// failure. Any thread may use it.
/// </summary>
/// <param name="store">The name of the group.</param>
/// <param name="node">The node of the group.</param>
internal sealed class LogCopy(StoreName store, StateMachineNode node)
{
    /// <summary>The last record of the journal at the read; the highest number before it.</summary>
    private ulong _readAtRecord = ulong.MaxValue;
    private int _isReading;

    /// <summary>Whether the directory belonged to the log before. A node that cannot recover knows no list.</summary>
    public bool WasActive { get; init; }

    /// <summary>The present status. If the read is due, this begins it, so ask again later.</summary>
    public StoreStatus Check() => Decide() with { AwaitsFounding = !WasActive && node.Membership.List is null };

    /// <summary>
    /// Whether the log has yet to drop a removed voter that is down. Its quorum may then need all other members,
    /// although their list in group 0 can spare one. A group that waits for a new voter is shown by that member.
    /// </summary>
    /// <remarks>
    /// The voter counts until the new voters have a leader. Only their promises show that their disks have the removal.
    /// </remarks>
    private static bool CountsRemovedVoter(MemberBoard board)
    {
        var (first, view) = ((board.Followed ?? board).List, board.RecentView);
        return first is not null && (Counts(board.List!) || (view is not null && Counts(view.List)));

        bool Counts(MemberList list) => list.Voters.Voters.Count > first.Voters.Voters.Count
            && list.Voters.Voters.Any(voter => voter <= first.HighestId
                && first.Find(voter)?.Role is null or MemberRole.Leaving && view?.KeepingUp.Contains(voter) != true);
    }

    private StoreStatus Decide()
    {
        var (status, board) = (node.Status, node.Membership);
        if (status.Fault is not null)
        {
            return node.FaultCause is StateStorageException { IsTemporary: true } pause
                ? new StoreStatus(store, StoreCondition.Stopped, $"closed until this is over: {pause.Message}")
                : StoreStatus.Faulted(store);
        }
        if (!status.Serving)
        {
            return Incomplete(IsNew()
                ? "is new, and begins when all voters run with it; start them, or remove a dead one and restart"
                : "waits for the other members to admit and fill this copy");
        }
        var hasRead = Volatile.Read(ref _readAtRecord) <= node.Records.Durable;
        if (status.IsStalled || (status.Leader == NodeId.None && !(hasRead && ExpectsLeader())))
        {
            return new StoreStatus(
                store, hasRead ? StoreCondition.Unavailable : StoreCondition.Incomplete,
                status.IsStalled
                    ? "applies no write until another member sends a damaged value"
                    : "no leader; a majority of the members must run, and reach this one");
        }
        if (!hasRead && Interlocked.Exchange(ref _isReading, 1) == 0)
        {
            node.Submit(new Read(this));
        }
        return !hasRead ? Incomplete("catches up with the leader")
            : !HasDurableVote(status.Self) && !NodeState.StaysLearner(board.Followed ?? board, status.Self)
                ? Incomplete("has no vote yet")
            : CountsRemovedVoter(board) ? Incomplete("still counts the vote of a removed member that is down")
            : new StoreStatus(store, StoreCondition.Ready);
    }

    /// <summary>Whether the cluster has a leader, and no connected member has data of this log.</summary>
    private bool IsNew() => !WasActive && node.Membership is { List: null, Followed: { RecentView: not null } first }
        && !first.Catalogue.Stores.Contains(store);

    /// <summary>
    /// An election follows each change of members, and each leader that steps aside. Otherwise an overload would make
    /// all members unready at the same time.
    /// </summary>
    private bool ExpectsLeader()
    {
        var voters = node.Configuration.Voters;
        var heard = voters.Where(each => each == node.Status.Self || node.LastHeartbeatOf(each) is not null).ToList();
        return node.Membership.BeforeChange is not null
            || (heard.Contains(node.Membership.RecentLeader) && heard.Count > voters.Count / 2);
    }

    /// <summary>
    /// The list alone is not enough, because the journal may not have the promotion yet. After a power failure, the
    /// node would then need a majority of the earlier voters, although a ready member lets one of them fail.
    /// </summary>
    private bool HasDurableVote(NodeId self) => node.Membership.List!.Find(self) is { IsVoter: true } own
        && node.DurableConfiguration is { } durable && durable.IsVoter(self)
        && durable.IncarnationOf(self) == own.Incarnation;

    private StoreStatus Incomplete(string problem) => new(store, StoreCondition.Incomplete, problem);

    private void HasRead() => Volatile.Write(ref _readAtRecord, node.Records.Asked);

    private sealed class Read(LogCopy copy) : QueryRequest(linearizable: true)
    {
        public override void Run(IStateMachine state) => copy.HasRead();

        public override void Fail(Failure failure) => Volatile.Write(ref copy._isReading, 0);
    }
}
