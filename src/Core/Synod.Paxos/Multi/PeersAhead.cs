namespace Synod.Paxos.Multi;

/// <summary>
/// The nodes that send heartbeats under a later configuration. A replica that has missed a change catches up from
/// them, because the members that it knows may all have left.
/// </summary>
internal sealed class PeersAhead(ReplicaContext context)
{
    private readonly record struct Peer(NodeId Node, ulong Configuration, Instant Heard);

    private readonly List<Peer> _peers = [];

    public void Hear(NodeId node, ulong configuration)
    {
        _peers.RemoveAll(peer => peer.Node == node || IsOutdated(peer));
        if (_peers.Count < MemberSet.MembersMax)
        {
            _peers.Add(new Peer(node, configuration, context.Now));
            _peers.Sort(static (a, b) => a.Node.CompareTo(b.Node));
        }
    }

    public bool Contains(NodeId node)
    {
        _peers.RemoveAll(IsOutdated);
        return _peers.Exists(peer => peer.Node == node);
    }

    /// <summary>One of the nodes, or none. Each attempt gets another one.</summary>
    public NodeId Pick(uint attempt)
    {
        _peers.RemoveAll(IsOutdated);
        return _peers.Count == 0 ? NodeId.None : _peers[(int)(attempt % _peers.Count)].Node;
    }

    public void Write(StateWriter writer)
    {
        writer.WriteNumber((ulong)_peers.Count);
        foreach (var (node, configuration, heard) in _peers)
        {
            writer.Write(node);
            writer.WriteNumber(configuration);
            writer.WriteSince(heard, context.Now, context.Options.ElectionTimeout);
        }
    }

    public void Read(ref StateReader reader)
    {
        _peers.Clear();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            _peers.Add(new Peer(reader.ReadNodeId(), reader.ReadNumber(), reader.ReadSince(context.Now)));
        }
    }

    private bool IsOutdated(Peer peer) =>
        peer.Configuration <= context.Configuration.Number
        || context.Now - peer.Heard >= context.Options.ElectionTimeout;
}
