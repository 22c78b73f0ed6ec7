using Synod.Paxos;

namespace Synod.Explorer.Multi;

/// <summary>The change of members in a <see cref="ChangeWorld"/>, and what else can happen there.</summary>
/// <param name="Before">Configuration 1. Its first voter leads, and proposes the change.</param>
/// <param name="After">Configuration 2.</param>
public sealed record ChangeWorldOptions(Configuration Before, Configuration After)
{
    /// <summary>The node that can campaign once in the old configuration, if there is one.</summary>
    public NodeId Rival { get; init; }

    /// <summary>The node that can campaign once in the new configuration, if there is one.</summary>
    public NodeId NextLeader { get; init; }

    /// <summary>The node that can propose one command while it leads, if there is one.</summary>
    public NodeId Proposer { get; init; }

    /// <summary>The most crashes, all nodes together. Each node restarts.</summary>
    public int CrashesMax { get; init; } = 1;

    /// <inheritdoc cref="LogWorldOptions.SyncIsAStep"/>
    public bool SyncIsAStep { get; init; }

    /// <summary>Creates a replica with the old configuration.</summary>
    public Func<NodeId, Configuration, ReplicaRole> MakeReplica { get; init; } =
        (self, first) => new ReplicaRole(self, first, new());
}
