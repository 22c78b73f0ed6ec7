using System.Globalization;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Transport.Tests.World;
using Synod.Transport.ZeroMq.Links;

namespace Synod.Transport.Tests;

/// <summary>ZeroMQ drops messages silently in some cases. A lane never does: it ends with a LinkDown instead.</summary>
public sealed class LostMessageTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task A_lost_or_repeated_message_ends_the_session_before_a_later_frame_is_delivered(ulong next)
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var peer = RawDealer.Connected(node.Port, 1, 2);
        peer.Read(); // The credit.
        peer.Write(RawDealer.Message(1, "first"u8.ToArray()));
        peer.Write(RawDealer.Message(next, "third"u8.ToArray()));
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        Assert.Contains("ZeroMQ has lost messages", node.Events[^1].Reason, StringComparison.Ordinal);
        Assert.Equal(["first"], node.Frames(1, PeerLane.Data));
        peer.ReadToEnd();
    }

    [Fact]
    public async Task A_peer_without_credit_is_disconnected()
    {
        const int Max = 3;
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { ReceiveFramesMax = Max });
        using var peer = RawDealer.Connected(node.Port, 1, 2);
        peer.Read();
        node.Drains = false;
        for (var number = 1u; number <= Max + 1; number++)
        {
            peer.Write(RawDealer.Message(number, [1]));
        }
        peer.ReadToEnd();
        node.Drains = true;
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        Assert.Equal(Max, node.Count(PeerEventKind.Frame, 1, PeerLane.Data));
    }

    [Fact]
    public async Task Above_the_high_water_mark_frames_wait_and_then_all_arrive_in_order()
    {
        const int Frames = 5_000;
        await using var world = PeerWorld.Connected(2, options => options with { MessagesMax = 1 });
        foreach ((var from, var to) in new[] { (1u, 2u), (2u, 1u) })
        {
            for (var frame = 0; frame < Frames; frame++)
            {
                Assert.True(world[from].Send(to, PeerLane.Data, frame.ToString(CultureInfo.InvariantCulture)));
            }
            world.Until("all are there", () => world[to].Count(PeerEventKind.Frame, from, PeerLane.Data) == Frames);
            Assert.Equal(
                Enumerable.Range(0, Frames).Select(frame => frame.ToString(CultureInfo.InvariantCulture)),
                world[to].Frames(from, PeerLane.Data));
        }
    }

    /// <summary>Otherwise the peer would keep using a connection whose frames are discarded.</summary>
    [Fact]
    public async Task The_end_of_a_session_reaches_a_peer_above_the_high_water_mark()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { MessagesMax = 1, MessageBytesMax = 1 });
        using var peer = RawDealer.Connected(node.Port, 1, 2, messagesMax: 1);
        world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 1);
        var credit = new byte[Envelope.Bytes];
        new Envelope(0, long.MaxValue / 2, long.MaxValue / 2).Write(credit);
        peer.Write(credit);
        // Until the queues of ZeroMQ and of the operating system are full.
        for (var refused = 0; refused < 100; refused++)
        {
            while (node.Send(1, PeerLane.Data, new byte[500_000]))
            {
                refused = 0;
            }
            await Task.Delay(1);
        }
        peer.Write(RawDealer.Message(5, [1]));
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        peer.ReadToEnd();
    }

    [Fact]
    public async Task A_peer_that_disappears_without_a_word_is_down_at_once()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { HeartbeatTimeout = TimeSpan.FromDays(1) });
        using (RawDealer.Connected(node.Port, 1, 2))
        {
            world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 1, PeerLane.Data) == 1);
        }
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        Assert.False(node.Send(1, PeerLane.Data, "down"));
    }

    [Fact]
    public async Task Frames_without_a_handshake_and_garbage_are_refused_and_disturb_no_other_peer()
    {
        await using var world = PeerWorld.Connected(2);
        var random = new Random(20_261_221);
        for (var round = 0; round < 50; round++)
        {
            using var stranger = new RawDealer(world[2].Port);
            var garbage = new byte[random.Next(100)];
            random.NextBytes(garbage);
            stranger.Write(round % 2 == 0 ? RawDealer.Message(1, [1]) : garbage);
            Assert.Equal(HandshakeKind.Refusal, stranger.ReadHandshake().Kind);
            stranger.ReadToEnd();
        }
        Assert.True(world[1].Send(2, PeerLane.Data, "still here"));
        world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.DoesNotContain(world[2].Events, e => e.Kind == PeerEventKind.LinkDown);
    }
}
