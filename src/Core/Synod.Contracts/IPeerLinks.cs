using Synod.Paxos;

namespace Synod.Contracts;

/// <summary>The peer links of a node, with the methods that only its host calls.</summary>
internal interface IPeerLinks : IPeers, IAsyncDisposable
{
    /// <summary>Opens the addresses to listen on and starts to connect to the peers.</summary>
    void Start();

    /// <summary>Whether a lane is currently connected.</summary>
    bool IsUp(NodeId peer, PeerLane lane);

    /// <summary>Counts and logs a frame that was dropped, because too many wait for the lane.</summary>
    void ReportDrop(NodeId peer, PeerLane lane)
    {
    }

    /// <summary>The traffic with a peer since the start, over all lanes.</summary>
    PeerTraffic TrafficOf(NodeId peer);
}
