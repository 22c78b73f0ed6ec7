using System.Text;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

public sealed class RefusedHandshakeTests
{
    [Fact]
    public async Task Refused_connections_cause_one_log_line_per_kind_and_interval()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        for (var round = 0; round < 20; round++)
        {
            using var stranger = new RawPeer(node.Port);
            stranger.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2) with { ClusterId = 7 }));
            Assert.Contains("wrong cluster", stranger.ReadRefusal(), StringComparison.Ordinal);
            using var browser = new RawPeer(node.Port);
            browser.Write(Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\n\r\n"));
            Assert.Empty(browser.ReadToEnd());
        }
        Assert.Equal(1, node.Log.CountOf("wrong cluster"));
        Assert.Equal(1, node.Log.CountOf("an HTTP request"));
    }

    [Scenario("L16")]
    [Theory]
    [InlineData(2, 2, "this is n2 itself")]
    [InlineData(1, 3, "this is n2, not n3")]
    [InlineData(9, 2, "n9 is not in the member list of n2")]
    [InlineData(3, 2, "n3 must not connect to n2")]
    public async Task A_wrong_or_unknown_sender_or_addressee_is_refused(uint from, uint to, string reason)
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 3);
        using var caller = new RawPeer(node.Port);
        caller.Write(HandshakeCodec.Write(RawPeer.HelloOf(from, to)));
        Assert.Contains(reason, caller.ReadRefusal(), StringComparison.Ordinal);
        Assert.Empty(caller.ReadToEnd());
        world.Until("it is logged", () => node.Log.CountOf(reason) == 1);
        Assert.Empty(node.Events);
    }

    [Fact]
    public async Task A_member_that_was_just_removed_is_turned_away_without_an_error()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        node.Peers.SetMembers(new Dictionary<NodeId, PeerAddress>());
        using var caller = new RawPeer(node.Port);
        caller.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        Assert.Empty(caller.ReadToEnd());
        Assert.Equal(0, node.Log.CountOf("not in the member list"));
    }

    /// <summary>After a change of members, the member with the number 2 may have the name n5.</summary>
    [Theory]
    [InlineData(2, 2)]
    [InlineData(1, 3)]
    [InlineData(9, 2)]
    [InlineData(3, 2)]
    public async Task A_refusal_calls_members_by_their_names(uint from, uint to)
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 3, options => options with { NameOf = static id => $"shop{id.Number}" });
        using var caller = new RawPeer(node.Port);
        caller.Write(HandshakeCodec.Write(RawPeer.HelloOf(from, to)));
        Assert.DoesNotMatch(@"\bn\d", caller.ReadRefusal());
        world.Until("it is logged", () => node.Log.CountOf($"from shop{from} at") == 1);
    }

    [Fact]
    public async Task An_unknown_version_or_lane_is_refused_with_the_reason()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        var hello = HandshakeCodec.Write(RawPeer.HelloOf(1, 2));
        hello[8] = 77;
        using var newer = new RawPeer(node.Port);
        newer.Write(hello);
        Assert.Contains("protocol version 77 is not supported", newer.ReadRefusal(), StringComparison.Ordinal);

        using var stranger = new RawPeer(node.Port);
        stranger.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2) with { Lane = 3 }));
        Assert.Contains("this version has no lane 3", stranger.ReadRefusal(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handshake_that_is_not_finished_in_time_is_refused(bool saysHello)
    {
        await using var world = new PeerWorld();
        var clock = new StoppedClock();
        var node = world.Start(
            2, 2, options => options with { HandshakeTimeout = TimeSpan.FromMilliseconds(200), Clock = clock });
        using var slow = new RawPeer(node.Port);
        var hello = HandshakeCodec.Write(RawPeer.HelloOf(1, 2));
        slow.Write(saysHello ? hello : hello[..10]);
        if (saysHello)
        {
            Assert.Equal(HandshakeKind.Hello, slow.ReadHandshake().Kind);
        }
        world.Until("the handshake has begun", () => clock.TimerCount > 0);
        clock.ElapseAll();
        Assert.Contains("not finished within 0.2 s", slow.ReadRefusal(), StringComparison.Ordinal);
        Assert.Empty(slow.ReadToEnd());
        world.Until("it is logged", () => node.Log.CountOf("not finished within") == 1);
        Assert.Empty(node.Events);
    }

    [Fact]
    public async Task A_refusal_by_the_connecting_node_is_logged()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var caller = new RawPeer(node.Port);
        caller.Write(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        Assert.Equal(HandshakeKind.Hello, caller.ReadHandshake().Kind);
        caller.Write(HandshakeCodec.WriteRefusal("I meant\nanother"));
        world.Until("it is logged", () => node.Log.CountOf("I meant?another") == 1);
        Assert.Empty(node.Events);
    }

    [Checklist("44")]
    [Theory]
    [InlineData("GET /health HTTP/1.1\r\nHost: x\r\n\r\n", "an HTTP request")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000", "a TLS handshake")]
    [InlineData("\u0000\u0001\u0002\u0003\u0004", "bytes of an unknown protocol")]
    public async Task Garbage_on_the_port_leaves_the_others_undisturbed(string garbage, string guess)
    {
        await using var world = PeerWorld.Connected(2);
        for (var round = 0; round < 5; round++)
        {
            using var stranger = new RawPeer(world[2].Port);
            stranger.Write(Encoding.Latin1.GetBytes(garbage));
            Assert.Empty(stranger.ReadToEnd());
        }
        Assert.Equal(1, world[2].Log.CountOf(guess));
        Assert.True(world[1].Send(2, PeerLane.Data, "still here"));
        world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.DoesNotContain(world[2].Events, e => e.Kind == PeerEventKind.LinkDown);
    }

    [Fact]
    public async Task Mutated_handshakes_and_frames_on_the_port_leave_the_others_undisturbed()
    {
        const int Callers = 300;
        await using var world = PeerWorld.Connected(3);
        var random = new Random(20_260_703);
        var port = world[3].Port;
        for (var round = 0; round < Callers; round++)
        {
            byte[] said = [
                .. HandshakeCodec.Write(RawPeer.HelloOf(1, 3, PeerLane.Bulk)),
                .. HandshakeCodec.WriteWelcome(),
                .. RawPeer.Framed(new byte[random.Next(200)]),
            ];
            for (var change = random.Next(1, 4); change > 0; change--)
            {
                said[random.Next(said.Length)] = (byte)random.Next(256);
            }
            using var caller = new RawPeer(port);
            caller.Write(said[..random.Next(1, said.Length)]);
        }
        for (var round = 0; round < 10; round++)
        {
            Assert.True(world[2].Send(3, PeerLane.Data, "undisturbed"));
            Assert.True(world[1].Send(3, PeerLane.Control, "undisturbed"));
        }
        world.Until("all are there", () => world[3].Count(PeerEventKind.Frame, 2, PeerLane.Data) == 10
            && world[3].Count(PeerEventKind.Frame, 1, PeerLane.Control) == 10);
        Assert.DoesNotContain(
            world[3].Events, e => e.Kind == PeerEventKind.LinkDown && (e.From.Number == 2 || e.Lane != PeerLane.Bulk));
        Assert.DoesNotContain(world[2].Events, e => e.Kind == PeerEventKind.LinkDown);
    }

    [Fact]
    public async Task A_flood_of_silent_callers_is_bounded_and_keeps_no_member_out()
    {
        const int Max = 4;
        await using var world = new PeerWorld();
        var called = world.Start(2, 2, options => options with { HandshakesInFlightMax = Max });
        List<RawPeer> silent = [.. Enumerable.Range(0, Max).Select(_ => new RawPeer(called.Port))];
        using var oneMore = new RawPeer(called.Port);
        Assert.Empty(silent[0].ReadToEnd());
        Assert.Equal(1, called.Log.CountOf($"More than {Max} connections"));
        var caller = world.Start(1, 2);
        world.Until("the member is in", () => caller.IsUpToAll() && called.IsUpToAll());
        silent.ForEach(peer => peer.Dispose());
    }
}
