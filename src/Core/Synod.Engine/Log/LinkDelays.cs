using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Log;

/// <summary>Passes the delays of the links to the replica, whose timeouts depend on them.</summary>
internal sealed class LinkDelays(Replica replica, IPeers peers)
{
    private static readonly TimeSpan MeasureEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(250);

    private readonly List<NodeId> _linked = [];
    private Instant _measureAt;

    /// <summary>The longest <see cref="LinkDelay.Progress"/> of the data lanes, which deadlines add.</summary>
    public TimeSpan Progress { get; private set; }

    /// <summary>The delay of the data lane on which commands leave for the leader.</summary>
    public LinkDelay ToLeader => peers.DelayOf(replica.WayToLeader, PeerLane.Data);

    /// <summary>
    /// How late this node would learn that a majority has elected another voter. Zero if they need it for that, or if
    /// the heartbeats of any of them are in time.
    /// </summary>
    public TimeSpan OwnLateness()
    {
        if (Progress == TimeSpan.Zero)
        {
            return TimeSpan.Zero; // Without a queue, longer round trips come from a longer route.
        }
        var voters = replica.Configuration.Voters;
        var others = voters.Where(each => each != replica.Self && replica.LastHeartbeatOf(each) is not null).ToList();
        var lateness = others.Count > voters.Count / 2 ? others.Min(LatenessOf) : TimeSpan.Zero;
        return lateness >= LateAfter ? lateness : TimeSpan.Zero;
    }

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

    /// <summary>How much longer the last heartbeats to a peer and back have needed than over empty queues.</summary>
    private TimeSpan LatenessOf(NodeId peer) =>
        replica.RoundTripOf(peer) - peers.DelayOf(peer, PeerLane.Data).RoundTrip;
}
