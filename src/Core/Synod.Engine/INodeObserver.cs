using Synod.Engine.Leaders;
using Synod.Engine.Membership;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine;

/// <summary>
/// Gets the events of a node, for logs and metrics. The node's actors call it, so it must be short and must not throw.
/// </summary>
internal interface INodeObserver
{
    /// <summary>Leadership changed, or an invalid message was dropped.</summary>
    void Replica(in ReplicaEvent e);

    /// <summary>This node is one of the two, and has begun an election because the successor is better.</summary>
    void ReplacingLeader(NodeId leader, NodeId successor, Reason reason)
    {
    }

    /// <summary>A link to a peer was opened or closed.</summary>
    void Link(NodeId peer, bool up, string? reason);

    /// <summary>
    /// The cluster bootstrap advanced: it waits for members, has stored their identities, or is complete.
    /// </summary>
    void ClusterBootstrap(string what);

    /// <summary>The node has learned of a newer member list.</summary>
    void MembersChanged(MemberList list)
    {
    }

    /// <summary>A peer was refused because its data directory is not the one that the cluster knows.</summary>
    void IdentityRefused(NodeId peer, string why);

    /// <summary>The disk is full and writes are refused, or they are accepted again (null).</summary>
    void Space(string? alarm);

    /// <summary>A request failed with an exception. The request has ended, and the node continues.</summary>
    void RequestFailed(Exception exception)
    {
    }

    /// <summary>Old journal records could not be read. Peers that need them must ask other members.</summary>
    void Damage(string what);

    /// <summary>The file of <see cref="Log.ChosenFile"/> cannot be written, or can be written again (null).</summary>
    void ChosenFile(string? trouble)
    {
    }

    /// <summary>A snapshot was taken, received, refused or lost.</summary>
    void Snapshot(in SnapshotNotice notice)
    {
    }

    /// <summary>The node has stopped because of a fault.</summary>
    void Fault(string why);
}
