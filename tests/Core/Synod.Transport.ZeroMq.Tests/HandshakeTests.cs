using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Transport.Tests.World;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.Tests;

public sealed class HandshakeTests
{
    [Theory]
    [InlineData(2, 2, "this is n2 itself")]
    [InlineData(1, 3, "this is n2, not n3")]
    [InlineData(9, 2, "n9 is not in the member list of n2")]
    [InlineData(3, 2, "n3 must not connect to n2")]
    public async Task A_wrong_sender_or_addressee_is_refused(uint from, uint to, string reason)
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 3);
        using var caller = new RawDealer(node.Port);
        caller.Write(HandshakeCodec.Write(RawDealer.HelloOf(from, to)));
        Assert.Contains(reason, caller.ReadHandshake().Reason, StringComparison.Ordinal);
        world.Until("it is logged", () => node.Log.CountOf(reason) == 1);
        Assert.Empty(node.Events);
    }

    [Fact]
    public async Task A_member_that_was_just_removed_is_turned_away_without_an_error()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        node.Peers.SetMembers(new Dictionary<NodeId, string>(), keys: null);
        using var caller = new RawDealer(node.Port);
        caller.Write(HandshakeCodec.Write(RawDealer.HelloOf(1, 2)));
        Assert.True(caller.Read().IsEmpty);
        Assert.Equal(0, node.Log.CountOf("not in the member list"));
    }

    /// <summary>
    /// A node that refuses a member does so while the other lanes of this member finish their handshakes.
    /// </summary>
    [Fact]
    public async Task A_refusal_that_comes_at_the_end_of_the_handshake_is_reported_with_its_reason()
    {
        await using var world = new PeerWorld();
        using var context = new ZmqContext();
        using var listener = new ZmqSocket(context, ZmqSocketType.Router);
        var address = listener.Bind("tcp://127.0.0.1:*");
        var caller = world.Start(1, 2, options => options with
        {
            Members = new SortedDictionary<NodeId, string>
            {
                [new NodeId(1)] = "tcp://127.0.0.1:1",
                [new NodeId(2)] = address,
            },
        });
        var blocks = new ByteBlocks();
        world.Until("a lane is refused", () =>
        {
            while (listener.TryReceive(blocks, out var id) && listener.TryReceive(blocks, out var body))
            {
                if (HandshakeCodec.Decode(body.Bytes.Span, out var message, out _) == HandshakeDecoding.Whole)
                {
                    listener.TrySend(id.Bytes.Span, hasMore: true);
                    listener.TrySend(message.Kind == HandshakeKind.Hello
                        ? HandshakeCodec.Write(RawDealer.HelloOf(2, 1, (PeerLane)message.Hello.Lane))
                        : HandshakeCodec.WriteRefusal("another data directory"));
                }
            }
            return caller.Events.Any(e => e.Kind == PeerEventKind.LinkDown);
        });
        Assert.Equal(
            "refused by n2: another data directory", caller.Events.First(e => e.Kind == PeerEventKind.LinkDown).Reason);
    }

    [Fact]
    public async Task A_handshake_that_is_not_finished_in_time_is_refused()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { HandshakeTimeout = TimeSpan.FromMilliseconds(200) });
        using var slow = new RawDealer(node.Port);
        slow.Write(HandshakeCodec.Write(RawDealer.HelloOf(1, 2)));
        Assert.Equal(HandshakeKind.Hello, slow.ReadHandshake().Kind);
        Assert.Contains("not finished within 0.2 s", slow.ReadHandshake().Reason, StringComparison.Ordinal);
        Assert.Empty(node.Events);
    }

    [Fact]
    public async Task A_flood_of_silent_callers_is_bounded_and_keeps_no_member_out()
    {
        const int Max = 4;
        await using var world = new PeerWorld();
        var called = world.Start(2, 2, options => options with { HandshakesInFlightMax = Max });
        List<RawDealer> silent = [];
        for (var round = 0; round <= Max; round++)
        {
            silent.Add(new RawDealer(called.Port));
            silent[^1].Write(HandshakeCodec.Write(RawDealer.HelloOf(1, 2)));
            Assert.Equal(HandshakeKind.Hello, silent[^1].ReadHandshake().Kind);
        }
        silent[0].ReadToEnd();
        Assert.Equal(1, called.Log.CountOf($"More than {Max} connections"));
        var caller = world.Start(1, 2);
        world.Until("the member is in", () => caller.IsUpToAll() && called.IsUpToAll());
        silent.ForEach(peer => peer.Dispose());
    }
}
