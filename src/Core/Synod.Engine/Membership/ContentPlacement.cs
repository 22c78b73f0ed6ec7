using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What the object store of a node says about the placement of its chunks (decision 0058).</summary>
/// <param name="Under">The number of the list for which this holds.</param>
/// <param name="WantedCopies">The next <see cref="MemberList.ContentCopies"/>; null if it stays.</param>
/// <param name="Released">The removed members whose chunks are no longer needed.</param>
internal sealed record ContentPlacement(ulong Under, byte? WantedCopies, IReadOnlyList<NodeId> Released);
