using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>Links of a group on shared links, whatever the peer sends.</summary>
public sealed class SharedLinksTests
{
    private const uint Group = 5;
    private const long BytesMax = 1 << 20;
    private static readonly NodeId Self = new(1);
    private static readonly NodeId Peer = new(2);
    private static readonly DataIdentity Own = new(11);
    private static readonly DataIdentity Before = new(12);
    private static readonly DataIdentity Now = new(13);

    private readonly ScriptedPeers _network = new();
    private readonly SharedLinks _links;
    private readonly List<(NodeId, uint)> _lacking = [];
    private Instant _now = new(1_000_000_000);

    public SharedLinksTests() => _links = new SharedLinks(_network, BytesMax, static () => { })
    {
        PeerLacksGroup = (peer, group) => _lacking.Add((peer, group)),
    };

    [Fact]
    public void A_peer_is_reported_while_it_is_connected_without_the_group()
    {
        _links.Open(Group, Own, static () => { });
        Post(PeerEventKind.LinkUp);
        Pass(seconds: 5);
        Assert.Empty(_lacking);
        Pass(seconds: 60);
        Assert.Equal([(Peer, Group)], _lacking);
        Pass(seconds: 600);
        Assert.Equal(2, _lacking.Count);
    }

    [Fact]
    public void A_peer_that_has_the_group_or_is_down_is_not_reported()
    {
        _links.Open(Group, Own, static () => { });
        _links.Open(Group + 1, Own, static () => { }); // It keeps the retries going.
        Post(PeerEventKind.LinkUp);
        Hello(Now);
        Pass(seconds: 60);
        Post(PeerEventKind.LinkDown);
        Pass(seconds: 700);
        Assert.Equal([(Peer, Group + 1)], _lacking);
    }

    [Fact]
    public void An_identity_from_an_earlier_connection_does_not_open_a_group_that_starts_later()
    {
        Post(PeerEventKind.LinkUp);
        Hello(Before);
        Post(PeerEventKind.LinkDown);
        Post(PeerEventKind.LinkUp);
        Turn();
        var group = _links.Open(Group, Own, static () => { });
        Turn();
        Assert.False(group.TryTakeEvent(out _));
        Hello(Now);
        Turn();
        Assert.True(group.TryTakeEvent(out var up));
        Assert.Equal((PeerEventKind.LinkUp, Now), (up.Kind, up.Identity));
    }

    [Fact]
    public void A_group_can_be_closed_however_often_it_has_refused_a_peer()
    {
        var group = _links.Open(Group, Own, static () => { });
        for (var i = 0; i < 5000; i++)
        {
            group.Refuse(Peer, "malformed packet");
        }
        _links.Close(Group);
    }

    [Fact]
    public void A_peer_that_opens_a_group_again_and_again_does_not_fill_the_memory()
    {
        var group = _links.Open(Group, Own, static () => { });
        Post(PeerEventKind.LinkUp);
        for (var i = 0; i < 5000; i++)
        {
            Hello(Now);
        }
        Turn();
        var events = 0;
        var last = default(PeerEvent);
        while (group.TryTakeEvent(out var e))
        {
            events++;
            last = e;
        }
        Assert.InRange(events, 1, 2 * GroupPeers.LinksMax);
        if (last.Kind == PeerEventKind.LinkDown)
        {
            _now += TimeSpan.FromSeconds(1);
            Turn();
            Assert.True(group.TryTakeEvent(out last));
        }
        Assert.Equal((PeerEventKind.LinkUp, Now), (last.Kind, last.Identity));
    }

    [Fact]
    public void A_peer_that_sends_without_end_on_an_urgent_lane_does_not_silence_the_others()
    {
        var group = new GroupPeers(_links, Group, Own, static () => { });
        Frame(PeerLane.Bulk);
        for (var i = 0; i < 100; i++)
        {
            Frame(PeerLane.Control);
            Assert.True(group.TryTakeEvent(out var e));
            if (e.Lane == PeerLane.Bulk)
            {
                return;
            }
        }
        Assert.Fail("100 frames have overtaken the first one");

        void Frame(PeerLane lane) => group.Post(
            new PeerEvent(PeerEventKind.Frame, Peer, lane, new byte[1], DataIdentity.None, null));
    }

    /// <summary>The first group is added to a running cluster by restarting one member after the other.</summary>
    [Fact]
    public void A_member_without_groups_keeps_its_links_to_members_that_have_some()
    {
        var node = new WholeNode();
        node.Begin();
        Hello(Now);
        node.Peers.Events.AddRange(_network.Events);
        node.Turn();
        Assert.Empty(node.Peers.Events);
        Assert.Empty(node.Peers.Refusals);
    }

    [Fact]
    public void A_named_group_talks_to_a_build_that_compares_no_names()
    {
        var understood = new List<DataIdentity>();
        _network.OnSent = (to, packet) =>
        {
            // Such a build closes the connection at an unknown kind, and ignores a Hello that is no identity.
            Assert.True(GroupPacket.TryRead(packet, out var kind, out _, out var content));
            Assert.Equal(GroupPacketKind.Hello, kind);
            understood.AddRange(GroupPacket.TryReadIdentity(content, out var identity, out _) ? [identity] : []);
        };
        var group = _links.Open(Group, Own, static () => { }, new GroupName("a", (_, other) => Assert.Fail(other)));
        Post(PeerEventKind.LinkUp);
        Hello(Now);
        Turn();
        Assert.Equal([Own, Own], understood);
        Assert.True(group.TryTakeEvent(out var up));
        Assert.Equal((PeerEventKind.LinkUp, Now), (up.Kind, up.Identity));
    }

    private void Pass(int seconds)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += TimeSpan.FromMilliseconds(500))
        {
            Turn();
        }
    }

    private void Turn()
    {
        do
        {
            _links.Turn(_now);
        }
        while (_network.Events.Count > 0);
    }

    private void Post(PeerEventKind kind) =>
        _network.Events.Add(new PeerEvent(kind, Peer, PeerLane.Data, default, new DataIdentity(1), null));

    private void Hello(DataIdentity identity)
    {
        var packet = new ByteWriter();
        GroupPacket.Begin(packet, GroupPacketKind.Hello, Group);
        GroupPacket.WriteIdentity(packet, identity, wantsAnswer: true);
        _network.Events.Add(new PeerEvent(
            PeerEventKind.Frame, Peer, PeerLane.Data, packet.Span.ToArray(), DataIdentity.None, null));
    }
}
