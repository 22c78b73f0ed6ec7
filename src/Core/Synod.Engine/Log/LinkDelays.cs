using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Log;

/// <summary>Passes the delays of the links to the replica, whose timeouts depend on them.</summary>
internal sealed class LinkDelays(Replica replica, IPeers peers)
{
    private static readonly TimeSpan MeasureEvery = TimeSpan.FromMilliseconds(10);

    private readonly List<NodeId> _linked = [];
    private Instant _measureAt;

    /// <summary>The longest <see cref="LinkDelay.Progress"/> of the data lanes, which deadlines add.</summary>
    public TimeSpan Progress { get; private set; }

    /// <summary>The delay of the data lane on which commands leave for the leader.</summary>
    public LinkDelay ToLeader => peers.DelayOf(replica.WayToLeader, PeerLane.Data);

    /// <summary>How much longer the last heartbeats to a peer and back have needed than over empty queues.</summary>
    public TimeSpan LatenessOf(NodeId peer) => replica.RoundTripOf(peer) - peers.DelayOf(peer, PeerLane.Data).RoundTrip;

    /// <summary>Measures the links to a peer until they are lost. The member list can admit that peer later.</summary>
    public void Add(NodeId peer)
    {
        _linked.Remove(peer);
        _linked.Add(peer);
    }

    public void Remove(NodeId peer) => _linked.Remove(peer);

    /// <summary>Call it before the timers of a turn.</summary>
    public void Measure(Instant now)
    {
        if (now < _measureAt)
        {
            return;
        }
        _measureAt = now + MeasureEvery;
        Progress = TimeSpan.Zero;
        foreach (var peer in _linked)
        {
            var data = peers.DelayOf(peer, PeerLane.Data);
            Progress = data.Progress > Progress ? data.Progress : Progress;
            replica.SetDelay(peer, data, peers.DelayOf(peer, PeerLane.Bulk));
        }
    }
}
