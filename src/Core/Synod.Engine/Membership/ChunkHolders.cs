using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What a voter has read in its object store about the last change of voters.</summary>
/// <param name="Under">The number of the voters under which all metadata is written.</param>
/// <param name="Members">Those of them that have found all chunks on their disks since then.</param>
internal sealed record ChunkHolders(ulong Under, IReadOnlyList<NodeId> Members);
