namespace Synod.Paxos.Drivers;

/// <summary>Addresses the messages of a driver, and admits only frames that a peer has sent to this member.</summary>
internal sealed class PeerLinks(ITransport transport, Identity identity, Configuration cluster, WriteLedger writes)
{
    private readonly ulong _cluster = Fnv1a.Of(PaxosCodec.Encode(identity with { Self = NodeId.None }));
    private readonly Instant?[] _heardAt = new Instant?[cluster.Members.Count];

    public void Send(NodeId receiver, object message)
    {
        var self = identity.Self;
        var frame = PaxosCodec.Encode(new Addressed(_cluster, self, receiver, writes[self], writes[receiver], message));
        Check.That(frame.Length <= ITransport.FrameBytesMax);
        transport.Send(receiver, frame);
    }

    /// <exception cref="FormatException">The frame is damaged, or is not from a peer to this member.</exception>
    /// <exception cref="InvalidOperationException">The frame shows that this member's store is outdated.</exception>
    public Addressed Admit(byte[] frame, Instant now)
    {
        if (frame.Length > ITransport.FrameBytesMax)
        {
            throw new FormatException($"It has {frame.Length} bytes, but the limit is {ITransport.FrameBytesMax}.");
        }
        var addressed = PaxosCodec.Decode<Addressed>(frame);
        if (addressed.Cluster != _cluster)
        {
            throw new FormatException("Its sender was formatted with another name or other members.");
        }
        var place = cluster.MemberPlaceOf(addressed.From);
        if (addressed.To != identity.Self || addressed.From == identity.Self || place < 0)
        {
            throw new FormatException($"It goes from {addressed.From} to {addressed.To}, but this is {identity.Self}.");
        }
        writes.Hear(addressed);
        _heardAt[place] = now;
        return addressed;
    }

    public List<NodeId> SilentSince(Instant since) =>
        [.. cluster.Members.Where((member, place) => member != identity.Self && !(_heardAt[place] >= since))];
}
