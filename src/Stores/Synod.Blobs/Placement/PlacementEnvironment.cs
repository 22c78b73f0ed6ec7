using Synod.Paxos;

namespace Synod.Blobs.Placement;

/// <summary>A member whose data directory the cluster has admitted.</summary>
internal sealed record ListedMember(NodeId Id, bool IsVoter, bool IsLeaving);

/// <summary>What placement needs from a list of members.</summary>
/// <param name="Origin">Numbers of lists with different origins cannot be compared. A recovery changes it.</param>
/// <param name="Number">The number of the list.</param>
/// <param name="Copies">The setting of the cluster.</param>
/// <param name="Members">In order of their numbers.</param>
internal sealed record MemberRoll(ulong Origin, ulong Number, ContentCopies Copies, IReadOnlyList<ListedMember> Members)
{
    public ListedMember? Find(NodeId id) => Members.FirstOrDefault(member => member.Id == id);
}

/// <summary>
/// The bytes of chunks on a disk, and those that it can still take. They are negative above its limit.
/// </summary>
internal readonly record struct ChunkSpace(long UsedBytes, long FreeBytes)
{
    public long CapacityBytes => Math.Max(0, UsedBytes + FreeBytes);
}

/// <summary>What placement gets from its host. Any thread may call the functions.</summary>
/// <param name="Roll">Returns the newest list; null if there is none yet.</param>
/// <param name="Leader">Returns the leader of the log that has this list, or none.</param>
/// <param name="Space">Returns null until the disk is measured. The first call begins that.</param>
internal sealed record PlacementEnvironment(Func<MemberRoll?> Roll, Func<NodeId> Leader, Func<ChunkSpace?> Space);
