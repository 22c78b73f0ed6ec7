using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

/// <summary>Only the data directories that group 0 names reach the other stores.</summary>
public sealed class GateTests
{
    private const uint Store = 63;
    private static readonly NodeId Peer = new(2);

    private readonly ScriptedPeers _network = new();
    private readonly SharedLinks _links;
    private MemberList? _list = Lists.Founded(3);

    public GateTests() => _links = new SharedLinks(_network, 1 << 20, static () => { }) { Members = () => _list };

    [Fact]
    public void A_member_of_a_former_cluster_gets_no_link_and_no_packet_through()
    {
        var store = _links.Open(Store, new DataIdentity(1), static () => { });
        _network.OnSent = (_, _) => Assert.Fail("the stranger got a packet");
        Connect(directory: 102);
        Assert.Empty(EventsOf(store));
    }

    [Fact]
    public void A_link_opens_when_the_list_admits_the_directory_and_closes_when_it_is_replaced()
    {
        var store = _links.Open(Store, new DataIdentity(1), static () => { });
        _list = null;
        Connect(directory: 2);
        Assert.Empty(EventsOf(store));
        _list = Lists.Founded(3);
        Assert.Equal([PeerEventKind.LinkUp], EventsOf(store));
        Receive(GroupPacketKind.Frame);
        Assert.Equal([PeerEventKind.Frame], EventsOf(store));
        _list = _list.With(_list.Members[1] with { Identity = new DataIdentity(22) });
        Receive(GroupPacketKind.Frame);
        Assert.Equal([PeerEventKind.LinkDown], EventsOf(store));
    }

    [Fact]
    public void A_store_that_is_added_later_uses_the_connections_that_group_0_has_had_alone()
    {
        var starts = 0;
        var first = new FirstGroupLinks(_links, new DataIdentity(1), static () => { }, () => starts++);
        LinkUp(directory: 2);
        Assert.True(first.TryTakeEvent(out _));
        var store = _links.Open(Store, new DataIdentity(1), static () => { });
        first.Share();
        Assert.False(first.TryTakeEvent(out _));
        Receive(GroupPacketKind.Hello);
        _network.Events.Add(new PeerEvent(PeerEventKind.Frame, Peer, PeerLane.Data, new byte[1], default, null));
        Assert.Equal([PeerEventKind.LinkUp], EventsOf(store));
        Assert.Equal([PeerEventKind.Frame], EventsOf(first));
        Assert.Equal(1, starts);
    }

    private void Connect(uint directory)
    {
        LinkUp(directory);
        Receive(GroupPacketKind.Hello);
        Receive(GroupPacketKind.Frame);
    }

    private void LinkUp(uint directory) => _network.Events.Add(
        new PeerEvent(PeerEventKind.LinkUp, Peer, PeerLane.Data, default, new DataIdentity(directory), null));

    private void Receive(GroupPacketKind kind)
    {
        var packet = new ByteWriter();
        GroupPacket.Begin(packet, kind, Store);
        GroupPacket.WriteIdentity(packet, new DataIdentity(2), wantsAnswer: true);
        _network.Events.Add(new PeerEvent(PeerEventKind.Frame, Peer, PeerLane.Data, packet.Memory, default, null));
    }

    private List<PeerEventKind> EventsOf(IPeers store)
    {
        _links.Turn(new Instant(1));
        var kinds = new List<PeerEventKind>();
        while (store.TryTakeEvent(out var e))
        {
            kinds.Add(e.Kind);
        }
        return kinds;
    }
}
