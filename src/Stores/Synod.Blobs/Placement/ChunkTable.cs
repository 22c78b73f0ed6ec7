using Synod.Blobs.Chunks;
using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>A member with a share of the chunks.</summary>
/// <param name="Id">The member.</param>
/// <param name="Weight">Its capacity in bytes, at least 1.</param>
/// <param name="Zone">See <see cref="PlacementOptions.Zone"/>.</param>
internal sealed record Holder(NodeId Id, long Weight, string Zone = "")
{
    public bool SharesZoneWith(Holder other) => Id == other.Id || (Zone.Length > 0 && Zone == other.Zone);
}

/// <summary>Names the owners of each partition. A chunk is in the partition that its address begins with.</summary>
/// <param name="copies">The owners of each partition.</param>
/// <param name="owners">Those of partition 0, then those of partition 1, and so on.</param>
internal sealed class ChunkTable(int copies, NodeId[] owners)
{
    public const int CopiesMax = 3;

    /// <summary>A cluster has at most 100 members. Whole partitions then make their shares differ by 1 %.</summary>
    public const int Partitions = 1 << PartitionBits;

    private const int PartitionBits = 12;

    /// <summary>Every health check asks for them.</summary>
    private Dictionary<NodeId, int>? _counts;

    public int Copies => copies;

    public IReadOnlyList<NodeId> Slots => owners;

    public IReadOnlyList<NodeId> this[int partition] => new ArraySegment<NodeId>(owners, partition * copies, copies);

    public static int PartitionOf(ChunkId id) => (int)(id.High >> (128 - PartitionBits));

    public int PartitionsOf(NodeId member) =>
        (_counts ??= owners.CountBy(static owner => owner).ToDictionary()).GetValueOrDefault(member);
}
