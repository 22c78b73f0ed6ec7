namespace Synod.Paxos.Multi;

/// <summary>The last <see cref="LinkDelay"/> of each connected peer, which need not be a member yet.</summary>
internal sealed class PeerDelays
{
    private readonly record struct Peer(NodeId Node, LinkDelay Votes, LinkDelay CatchUp);

    /// <summary>It is replaced when its length changes, because other threads ask which peers are connected.</summary>
    private Peer[] _peers = [];

    /// <summary>The longest <see cref="LinkDelay.Progress"/> of the links for votes.</summary>
    public TimeSpan Progress
    {
        get
        {
            var longest = TimeSpan.Zero;
            foreach (ref readonly var peer in _peers.AsSpan())
            {
                longest = peer.Votes.Progress > longest ? peer.Votes.Progress : longest;
            }
            return longest;
        }
    }

    public LinkDelay OfVotes(NodeId node) => Find(node).Votes;

    public LinkDelay OfCatchUp(NodeId node) => Find(node).CatchUp;

    public void Set(NodeId node, LinkDelay votes, LinkDelay catchUp)
    {
        foreach (ref var peer in _peers.AsSpan())
        {
            if (peer.Node == node)
            {
                peer = new Peer(node, votes, catchUp);
                return;
            }
        }
        _peers = [.. _peers, new Peer(node, votes, catchUp)];
    }

    public void Remove(NodeId node) => _peers = Array.FindAll(_peers, peer => peer.Node != node);

    private Peer Find(NodeId node)
    {
        foreach (ref readonly var peer in _peers.AsSpan())
        {
            if (peer.Node == node)
            {
                return peer;
            }
        }
        return default;
    }
}
