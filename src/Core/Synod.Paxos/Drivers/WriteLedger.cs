namespace Synod.Paxos.Drivers;

/// <summary>
/// Counts the writes of each member's store. Each frame tells its receiver how many of its writes the sender knows of.
/// So a member learns from its peers that its store was formatted again, or replaced by an old copy.
/// </summary>
internal sealed class WriteLedger(NodeId self, Configuration cluster, WriteCounts stored)
{
    private readonly ulong[] _counts = [.. stored.Counts ?? new ulong[cluster.Members.Count]];

    public ulong this[NodeId member] => _counts[cluster.MemberPlaceOf(member)];

    /// <summary>Counts a write of this member. No frame may leave until that write has stored the result.</summary>
    public WriteCounts CountWrite()
    {
        _counts[cluster.MemberPlaceOf(self)]++;
        return new WriteCounts([.. _counts]);
    }

    /// <exception cref="InvalidOperationException">The sender knows of writes that the store lacks.</exception>
    public void Hear(in Addressed frame)
    {
        if (frame.ReceiverWrites > this[self])
        {
            throw new InvalidOperationException(
                $"The store of {self} has {this[self]} writes, but {frame.From} knows of {frame.ReceiverWrites}. "
                + "It was formatted again, or is a copy. Without its own store, this member must stay down, because "
                + "it has forgotten its promises.");
        }
        _counts[cluster.MemberPlaceOf(frame.From)] = Math.Max(this[frame.From], frame.SenderWrites);
    }
}
