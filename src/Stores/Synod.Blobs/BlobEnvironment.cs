using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Blobs;

/// <summary>The voters, those before the last change, and whether the registers have completed that change.</summary>
internal sealed record BlobMembers(Configuration Voters, Configuration? Previous, bool AreRegistersComplete);

/// <summary>What the object store of a node gets from its host.</summary>
/// <param name="Self">The node.</param>
/// <param name="Registers">Registers with <see cref="Metadata.CompareAndSet"/> that nothing else uses.</param>
/// <param name="Peers">The links for chunks.</param>
/// <param name="Disk">The chunks of this node.</param>
/// <param name="Members">Returns the members, never older ones than the registers use; null if unknown.</param>
/// <param name="Seed">A random number, different at every start.</param>
/// <param name="Wake">Requests a turn.</param>
internal sealed record BlobEnvironment(
    NodeId Self, IRegisterNode Registers, IPeers Peers, IChunkDisk Disk, Func<BlobMembers?> Members, ulong Seed,
    Action Wake)
{
    /// <summary>Receives the reason why repair or collection is incomplete.</summary>
    public Action<string> Warn { get; init; } = static _ => { };

    /// <summary>Returns the used part of the memory for metadata; 1 means full.</summary>
    public Func<double> MetadataFill { get; init; } = static () => 0;

    /// <summary>Whether the disk refuses chunks for lack of space.</summary>
    public Func<bool> IsDiskFull { get; init; } = static () => false;

    /// <summary>Reads the clock of this node. Without one, nothing expires.</summary>
    public Func<DateTimeOffset>? Clock { get; init; }

    /// <summary>Only <see cref="BlobNode.AreMembersUpgraded"/> calls it.</summary>
    public Func<bool> AreMembersUpgraded { get; init; } = static () => true;

    /// <summary>Whether all members understand the messages of format 9.</summary>
    internal Func<bool> IsGateOpen { get; init; } = static () => true;

    /// <summary>Whether the last listing of the disk could read all its directories and packs.</summary>
    internal Func<bool> WasListingComplete { get; init; } = static () => true;

    /// <summary>
    /// Brings this node's copy of the metadata up to date. Returns false if the chunks of that copy must stay for now.
    /// </summary>
    internal Func<Task<bool>> CatchUpMetadata { get; init; } = static () => Task.FromResult(true);

    /// <summary>Ends when the disk has freed the space of the chunks that were deleted before, if it can.</summary>
    internal Func<Task> FreeDeletedSpace { get; init; } = static () => Task.CompletedTask;

    /// <summary>Without it, every voter keeps every chunk.</summary>
    internal PlacementEnvironment? Placement { get; init; }
}
