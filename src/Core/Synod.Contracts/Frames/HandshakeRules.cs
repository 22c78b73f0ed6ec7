using System.Globalization;
using Synod.Paxos;

namespace Synod.Contracts.Frames;

/// <summary>
/// Decides which connections are accepted, on every transport. Of two members, only the one with the lower number
/// connects, so that they cannot both open a connection for the same lane. All lanes are duplex.
/// </summary>
/// <param name="options">This node.</param>
/// <param name="isMember">Whether a node is a member at present.</param>
internal sealed class HandshakeRules(PeerLinkOptions options, Func<NodeId, bool> isMember)
{
    private string OwnName => options.NameOf(options.Self);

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
                $"this is {OwnName} itself; check the peer address that {OwnName} has for {NameOf(hello.To)}");
        }
        if (hello.To != options.Self.Number)
        {
            return new HandshakeRefusal(
                RefusalKind.WrongNode,
                $"this is {OwnName}, not {NameOf(hello.To)}; check the peer address of {NameOf(hello.To)}");
        }
        if (!isMember(from))
        {
            return new HandshakeRefusal(
                RefusalKind.UnknownNode,
                $"{NameOf(hello.From)} is not in the member list of {OwnName}; unless it was removed, compare the "
                + "member lists of both nodes");
        }
        if (from > options.Self)
        {
            return new HandshakeRefusal(
                RefusalKind.WrongDirection,
                $"{NameOf(hello.From)} must not connect to {OwnName}: of two members, the one with the lower number "
                + "connects");
        }
        return hello.Lane > (byte)PeerLane.Bulk
            ? new HandshakeRefusal(RefusalKind.UnknownLane, $"this version has no lane {hello.Lane}")
            : CheckRelease(hello);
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
            ? CheckRelease(hello)
            : new HandshakeRefusal(
                RefusalKind.WrongNode,
                $"{OwnName} connected to the address of {options.NameOf(peer)}, but {NameOf(hello.From)} answered; "
                + $"check the peer address of {options.NameOf(peer)}");
    }

    /// <summary>The Hello of this node to another one.</summary>
    public Hello HelloTo(NodeId to, byte lane) => new(
        options.ClusterId, options.Self.Number, to.Number, lane, options.Incarnation, options.FeatureLevel,
        options.Identity.Bits);

    private string NameOf(uint number) => options.NameOf(new NodeId(number));

    /// <summary>No other code checks for such a peer. It would refuse or misread the packets of this node.</summary>
    private HandshakeRefusal? CheckRelease(in Hello hello) => hello.FeatureLevel >= LinkLevel.Predecessor
        ? CheckGate(hello)
        : new HandshakeRefusal(
            RefusalKind.OldRelease,
            $"{NameOf(hello.From)} runs a release of Synod before {LinkLevel.PredecessorRelease}, which is too old for "
            + $"{OwnName}; upgrade release by release, with all members on {LinkLevel.PredecessorRelease} first, or "
            + "stop all members and upgrade them at once");

    private HandshakeRefusal? CheckGate(in Hello hello) =>
        hello.FeatureLevel > LinkLevel.Predecessor || !options.RefusesPredecessor()
            ? null
            : new HandshakeRefusal(
                RefusalKind.OldRelease,
                $"{NameOf(hello.From)} runs Synod {LinkLevel.PredecessorRelease}, but the cluster of {OwnName} has "
                + $"finished its upgrade and cannot go back; start {NameOf(hello.From)} with the version of {OwnName}");

    private HandshakeRefusal? CheckCluster(in Hello hello) => hello.ClusterId == options.ClusterId
        ? null
        : new HandshakeRefusal(RefusalKind.WrongCluster, string.Create(CultureInfo.InvariantCulture,
            $"wrong cluster: {OwnName} belongs to cluster {options.ClusterId:x16} and the other node to "
            + $"{hello.ClusterId:x16}; check the peer addresses and the cluster token on both nodes. A node that " +
            $"joins a running cluster needs --initial-cluster-state existing"));
}
