using System.Globalization;
using Synod.Paxos;

namespace Synod.Contracts.Frames;

/// <summary>
/// Decides which connections are accepted, on every transport. Of two members, only the one with the lower number
/// connects, so that they cannot both open a connection for the same lane. All lanes are duplex.
/// </summary>
/// <param name="options">This node.</param>
/// <param name="isMember">Whether a node is a member at present.</param>
public sealed class HandshakeRules(PeerLinkOptions options, Func<NodeId, bool> isMember)
{
    /// <summary>Checks the Hello of an incoming connection. Returns null if it is accepted.</summary>
    public HandshakeRefusal? CheckInbound(in Hello hello)
    {
        var from = new NodeId(hello.From);
        if (CheckCluster(hello) is { } wrongCluster)
        {
            return wrongCluster;
        }
        if (from == options.Self)
        {
            return new HandshakeRefusal(
                RefusalKind.Self,
                $"this is {options.Self} itself; check the peer address that {options.Self} has for n{hello.To}");
        }
        if (hello.To != options.Self.Number)
        {
            return new HandshakeRefusal(
                RefusalKind.WrongNode,
                $"this is {options.Self}, not n{hello.To}; check the peer address of n{hello.To}");
        }
        if (!isMember(from))
        {
            return new HandshakeRefusal(
                RefusalKind.UnknownNode,
                $"{from} is not in the member list of {options.Self}; compare the member lists of both nodes");
        }
        if (from > options.Self)
        {
            return new HandshakeRefusal(
                RefusalKind.WrongDirection,
                $"{from} must not connect to {options.Self}: of two members, the one with the lower number connects");
        }
        return hello.Lane > (byte)PeerLane.Bulk
            ? new HandshakeRefusal(RefusalKind.UnknownLane, $"this version has no lane {hello.Lane}")
            : null;
    }

    /// <summary>Checks the Hello with which the other node answered. Returns null if it is accepted.</summary>
    /// <param name="hello">The answer.</param>
    /// <param name="peer">The member that this node wanted to reach.</param>
    /// <param name="lane">The lane that this node wanted to connect.</param>
    public HandshakeRefusal? CheckOutbound(in Hello hello, NodeId peer, PeerLane lane)
    {
        if (CheckCluster(hello) is { } wrongCluster)
        {
            return wrongCluster;
        }
        var isMeant = hello.From == peer.Number && hello.To == options.Self.Number && hello.Lane == (byte)lane;
        return isMeant
            ? null
            : new HandshakeRefusal(
                RefusalKind.WrongNode,
                $"{options.Self} connected to the address of {peer}, but n{hello.From} answered; "
                + $"check the peer address of {peer}");
    }

    /// <summary>The Hello of this node to another one.</summary>
    public Hello HelloTo(NodeId to, byte lane) => new(
        options.ClusterId, options.Self.Number, to.Number, lane, options.Incarnation, options.FeatureLevel,
        options.Identity.Bits);

    private HandshakeRefusal? CheckCluster(in Hello hello) => hello.ClusterId == options.ClusterId
        ? null
        : new HandshakeRefusal(RefusalKind.WrongCluster, string.Create(CultureInfo.InvariantCulture,
            $"wrong cluster: {options.Self} belongs to cluster {options.ClusterId:x16} and n{hello.From} to "
            + $"{hello.ClusterId:x16}; check the peer addresses and the cluster token on both nodes. A node that " +
            $"joins a running cluster needs --initial-cluster-state existing"));
}
