using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Links;

namespace Synod.Transport.Handshakes;

/// <summary>
/// Decides which connections are accepted. It checks the handshake rules and the current state of the lane.
/// </summary>
internal sealed class Admission(TcpPeersOptions options, Func<NodeId, Peer?> find)
{
    private readonly HandshakeRules _rules = new(options, node => find(node) is not null);

    public RemovedPeers Removed { get; } = new(options.Clock);

    /// <summary>Checks the Hello of an incoming connection. Returns null if it is accepted.</summary>
    public HandshakeRefusal? CheckInbound(in Hello hello, out Lane? lane)
    {
        lane = null;
        if (_rules.CheckInbound(hello) is { } refusal)
        {
            return refusal;
        }
        lane = find(new NodeId(hello.From))?.LaneOf((PeerLane)hello.Lane);
        return lane is null ? HandshakeRefusal.Busy : lane.CurrentRefusal(); // The members have just changed.
    }

    /// <summary>Checks the Hello that the other node sent as its answer. Returns null if it is accepted.</summary>
    public HandshakeRefusal? CheckOutbound(in Hello hello, Lane lane) =>
        _rules.CheckOutbound(hello, lane.Peer.Id, lane.Which) ?? lane.CurrentRefusal();

    /// <summary>The Hello of this node to another one.</summary>
    public Hello HelloTo(NodeId to, byte lane) => _rules.HelloTo(to, lane);
}
