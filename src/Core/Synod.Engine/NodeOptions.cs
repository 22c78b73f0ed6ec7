using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine;

/// <summary>A member in the list of the initial cluster.</summary>
/// <param name="Id">Its number. Names are in ordinal order, and the first has number 1.</param>
/// <param name="Name">Its name.</param>
/// <param name="PeerUrls">The addresses for other members.</param>
internal sealed record InitialMember(NodeId Id, string Name, IReadOnlyList<string> PeerUrls)
{
    /// <summary>The id that clients see; null to derive it from the cluster and the name.</summary>
    public ulong? PublicId { get; init; }

    /// <summary>This member as a voter of a cluster, without a data directory.</summary>
    public MemberEntry ToEntry(ulong clusterId) => new(
        Id, PublicId ?? Member.PublicIdOf(clusterId, Name), Name, PeerUrls.Count > 0 ? PeerUrls[0] : "",
        MemberRole.Voter);
}

/// <summary>Identity and limits of a node.</summary>
internal record NodeOptions
{
    public static readonly TimeSpan DefaultRequestTimeout = TimeSpan.FromSeconds(7);

    /// <summary>This node.</summary>
    public required NodeId Self { get; init; }

    /// <summary>The id of the cluster.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The identity of this node's data directory.</summary>
    public required DataIdentity Identity { get; init; }

    /// <summary>The group that this log belongs to. Group 0 decides which members the cluster has.</summary>
    public uint Group { get; init; }

    /// <summary>
    /// The members that found the cluster, in order of their numbers. A member list in the data directory replaces them.
    /// </summary>
    public required IReadOnlyList<InitialMember> Members { get; init; }

    /// <summary>In group 0: lets the leader choose the voters. Null if only operators change the members.</summary>
    public AutopilotOptions? Autopilot { get; init; }

    /// <summary>The addresses for clients.</summary>
    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    /// <summary>The version of Synod that the node announces to the others, for display.</summary>
    public string ProductVersion { get; init; } = "";

    /// <summary>Limits and times of the replica.</summary>
    public ReplicaOptions Replica { get; init; } = new();

    /// <summary>When snapshots are taken.</summary>
    public SnapshotOptions Snapshots { get; init; } = new();

    /// <summary>The time after which a request fails or its outcome is reported as unknown.</summary>
    public TimeSpan RequestTimeout { get; init; } = DefaultRequestTimeout;

    /// <summary>The time after which a command that got no answer is sent to the leader again.</summary>
    public TimeSpan ForwardRetry { get; init; } = TimeSpan.FromMilliseconds(750);

    /// <summary>The most commands of this node's clients in progress.</summary>
    public int OutstandingMax { get; init; } = 16384;

    /// <summary>
    /// The most bytes of such commands, including those that wait for a place. The last command that is accepted may
    /// exceed it; the next ones are refused.
    /// </summary>
    public long OutstandingBytesMax { get; init; } = 128L << 20;

    /// <summary>The most reads that wait on this node.</summary>
    public int WaitingReadsMax { get; init; } = 65536;

    /// <summary>
    /// The most decrees that are chosen and not applied. Above it, the node takes no data from peers and sends no
    /// commands until the state machine has caught up. Heartbeats continue. Decrees that are already in progress may
    /// exceed it.
    /// </summary>
    public int UnappliedSlotsMax { get; init; } = 65536;

    /// <summary>The most bytes of such decrees.</summary>
    public long UnappliedBytesMax { get; init; } = 64L << 20;

    /// <summary>The work of a long command between two pauses.</summary>
    internal long StepsBetweenPauses { get; init; } = CommandPauses.StepsDefault;

    /// <summary>
    /// A node whose disk sync takes longer than this gives up its leadership, and is not elected until the sync ends.
    /// </summary>
    public TimeSpan StalledSync { get; init; } = TimeSpan.FromSeconds(3);
}
