using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.KeyValue;

/// <summary>
/// A node of the key-value store, as APIs use it. All members are thread-safe, and none of them blocks. A request that
/// exceeds a limit fails with <see cref="NodeRequest.Fail"/>.
/// </summary>
internal interface INode
{
    /// <summary>The status of the node. It can be some milliseconds old.</summary>
    NodeStatus Status { get; }

    /// <summary>The id of the cluster: a hash of the cluster token and the initial members.</summary>
    ulong ClusterId { get; }

    /// <summary>The members of the cluster.</summary>
    IReadOnlyList<Member> Members { get; }

    /// <summary>The removed members that a store may still need. They have no client URLs.</summary>
    IReadOnlyList<Member> LeavingMembers => [];

    /// <summary>The users and roles that this node has applied. The cluster can have newer ones.</summary>
    AccessState Access { get; }

    /// <summary>Whether a connected member demands a login, even if <see cref="Access"/> does not yet.</summary>
    bool PeerNeedsLogin => false;

    /// <summary>Submits a write.</summary>
    void Submit(WriteRequest request);

    /// <summary>Submits a read.</summary>
    void Submit(ReadRequest request);

    /// <summary>Submits a renewal of leases, or a query for their remaining time.</summary>
    void Submit(LeaseRequest request);

    /// <summary>Submits work on the watch hub.</summary>
    void Submit(WatchHubRequest request);

    /// <summary>Submits a reader for a consistent snapshot of this node's current state.</summary>
    void Submit(SnapshotStream request);

    /// <summary>Submits a change of the members.</summary>
    void Submit(MemberChangeRequest request);

    /// <summary>
    /// Asks another member to lead, if this node is the leader. This node continues to lead until then. <see
    /// cref="Status"/> shows whether the leader has changed.
    /// </summary>
    void TransferLeadership(NodeId to);
}
