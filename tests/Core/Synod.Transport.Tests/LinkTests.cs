using System.Net;
using System.Text;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

public sealed class LinkTests
{
    private static readonly PeerLane[] Lanes = Enum.GetValues<PeerLane>();

    [Fact]
    public async Task Frames_can_be_sent_as_soon_as_the_link_up_is_taken_and_none_once_the_link_down_is()
    {
        const int Rounds = 300;
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        for (var round = 1; round <= Rounds; round++)
        {
            using (RawPeer.Connected(node.Port, 1, 2))
            {
                world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == round);
                Assert.True(node.Send(1, PeerLane.Data, "up"), $"round {round}");
            }
            world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == round);
            Assert.False(node.Send(1, PeerLane.Data, "down"), $"round {round}");
        }
    }

    [Fact]
    public async Task When_one_lane_reaches_a_restarted_node_the_others_do_not_wait_for_their_timers()
    {
        await using var world = new PeerWorld();
        var (clock, port, redial) = (new StoppedClock(), TestPorts.Take(), TimeSpan.FromMilliseconds(50));
        var members = Wire.Members(new Dictionary<uint, int> { [1] = 1, [2] = port });
        var node = world.Start(
            1, 2, options => options with { Clock = clock, Members = members, RedialLeast = redial });
        world.Until("three lanes have failed", () => clock.CountDueWithin(redial) == 3);
        world.Start(2, 2, port: port);
        clock.Elapse(1);
        world.Until("all lanes are up", node.IsUpToAll);
    }

    [Fact]
    public async Task A_damaged_frame_closes_only_its_own_connection()
    {
        // The real n1 reconnects after this time and replaces the forger. Before that the forger must have written.
        var redial = TimeSpan.FromSeconds(2);
        await using var world = PeerWorld.Connected(
            3, options => options with { RedialLeast = redial, RedialMost = redial });
        var node = world[3];
        var damaged = RawPeer.Framed("second"u8.ToArray());
        damaged[^1] ^= 1;
        using var forger = RawPeer.Connected(node.Port, 1, 3);
        forger.Write([.. RawPeer.Framed("first"u8.ToArray()), .. damaged, .. RawPeer.Framed("third"u8.ToArray())]);
        world.Until("it is down", () => node.Of(PeerEventKind.LinkDown, 1)
            .Any(e => e.Reason!.Contains("damaged frame", StringComparison.Ordinal)));
        forger.ReadToEnd();
        Assert.Equal(["first"], node.Frames(1, PeerLane.Data));
        Assert.True(node.Log.CountOf("a damaged frame arrived") == 1);
        Assert.DoesNotContain(node.Events, e => e.Kind == PeerEventKind.LinkDown
            && (e.Lane != PeerLane.Data || e.From.Number == 2));
        world.Until("the real n1 is back", () => node.Peers.IsUp(new NodeId(1), PeerLane.Data)
            && world[1].Send(3, PeerLane.Data, "real"));
        world.Until("it is heard", () => node.Frames(1, PeerLane.Data).Contains("real"));
    }

    [Fact]
    public async Task A_damaged_length_closes_the_connection_instead_of_blocking_the_lane()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var peer = RawPeer.Connected(node.Port, 1, 2, PeerLane.Control);
        var stretched = RawPeer.Framed("a heartbeat"u8.ToArray());
        stretched[6] ^= 0x40; // four megabytes more, well within the limit
        peer.Write(stretched);
        world.Until("it is down", () => node.Of(PeerEventKind.LinkDown, 1)
            .Any(e => e.Reason!.Contains("damaged frame", StringComparison.Ordinal)));
    }

    [Scenario("L17")]
    [Fact]
    public async Task A_frame_kind_of_the_future_is_skipped()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var peer = RawPeer.Connected(node.Port, 1, 2);
        peer.Write(RawPeer.Framed("from the future"u8.ToArray(), (FrameKind)77));
        peer.Write(RawPeer.Framed("from today"u8.ToArray()));
        world.Until("the frame is there", () => node.Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.Equal(["from today"], node.Frames(1, PeerLane.Data));
        Assert.DoesNotContain(node.Events, e => e.Kind == PeerEventKind.LinkDown);
    }

    [Fact]
    public async Task A_second_connection_replaces_the_first_only_after_its_handshake()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var first = RawPeer.Connected(node.Port, 1, 2);
        world.Until("the first is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 1);

        using var second = new RawPeer(node.Port);
        second.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        Assert.Equal(HandshakeKind.Hello, second.ReadHandshake().Kind);
        first.Write(RawPeer.Framed("still the first"u8.ToArray()));
        world.Until("the first still counts", () => node.Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.DoesNotContain(node.Events, e => e.Kind == PeerEventKind.LinkDown);

        second.Write(HandshakeCodec.WriteWelcome());
        second.Write(RawPeer.Framed("now the second"u8.ToArray()));
        world.Until("the second counts", () => node.Count(PeerEventKind.Frame, 1, PeerLane.Data) == 2);
        first.ReadToEnd();
        Assert.Equal(
            [
                PeerEventKind.LinkUp, PeerEventKind.Frame, PeerEventKind.LinkDown,
                PeerEventKind.LinkUp, PeerEventKind.Frame,
            ],
            node.Events.Select(e => e.Kind));
    }

    [Fact]
    public async Task A_connection_within_the_hold_off_is_refused_with_the_earlier_reason()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { RefuseHoldOff = TimeSpan.FromDays(1) });
        using var peer = RawPeer.Connected(node.Port, 1, 2);
        world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 1);
        node.Peers.Refuse(new NodeId(1), "another identity");
        var told = peer.ReadToEnd();
        Assert.Equal(FrameDecoding.Whole, FrameCodec.Decode(told, 1_000, out var header, out var reason));
        Assert.Equal(FrameKind.Refusal, header.Kind);
        Assert.Equal("another identity", Encoding.UTF8.GetString(reason));

        using var again = new RawPeer(node.Port);
        again.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        Assert.Contains("after a refusal: another identity", again.ReadRefusal(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connections_are_refused_while_the_owner_has_not_processed_earlier_ones()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { LinkEventsMax = 2 });
        node.Drains = false;
        using var first = RawPeer.Connected(node.Port, 1, 2);
        world.Until("the first is up", () => node.Log.CountOf("Connected to n1") == 1);
        using var second = RawPeer.Connected(node.Port, 1, 2);
        world.Until("the second is up", () => node.Log.CountOf("Connected to n1") == 2);
        using var third = new RawPeer(node.Port);
        third.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        Assert.Contains("has not yet processed", third.ReadRefusal(), StringComparison.Ordinal);
        node.Drains = true;
        world.Until("it has processed them", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 2);
        using var fourth = RawPeer.Connected(node.Port, 1, 2);
        world.Until("the fourth is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 3);
    }
}
