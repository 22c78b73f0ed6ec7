using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

public sealed class LimitTests
{
    [Fact]
    public async Task A_frame_at_the_limit_is_taken_and_one_byte_more_ends_the_connection()
    {
        const int Max = 5_000;
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { FrameBytesMax = Max });
        using var peer = RawPeer.Connected(node.Port, 1, 2, PeerLane.Bulk);
        peer.Write(RawPeer.Framed(new byte[Max]));
        world.Until("the limit is taken", () => node.Count(PeerEventKind.Frame, 1, PeerLane.Bulk) == 1);
        peer.Write(RawPeer.Framed(new byte[Max + 1])[..FrameCodec.HeaderBytes]);
        peer.ReadToEnd();
        world.Until("one more is not", () => node.Of(PeerEventKind.LinkDown, 1)
            .Any(e => e.Lane == PeerLane.Bulk
                && e.Reason!.Contains("over the limit of 5000", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_huge_length_is_refused_before_memory_is_allocated_for_it()
    {
        await using var world = new PeerWorld();
        var node = world.Start(2, 2);
        using var peer = RawPeer.Connected(node.Port, 1, 2);
        var frame = RawPeer.Framed([1]);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(4), uint.MaxValue);
        peer.Write(frame);
        peer.ReadToEnd();
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
    }

    [Fact]
    [Trait("System", "Linux")]
    public async Task A_peer_that_sends_without_a_pause_does_not_keep_the_thread_for_socket_events()
    {
        const int ReadsMax = 100; // Far more than the limit, because a late packet starts its count again.
        var frame = RawPeer.Framed([1]);
        RawPeer? peer = null;
        var (inline, onPool) = (0, 0);
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { TakeFrames = TakeFrames });
        using (peer = RawPeer.Connected(node.Port, 1, 2))
        {
            // A pool thread has done the handshake, and reads until it finds the socket empty.
            for (var sent = 1; Volatile.Read(ref inline) == 0; sent++)
            {
                Assert.True(sent < 1_000, "No frame was read on the thread for socket events.");
                peer.Write(frame);
                world.Until(
                    "the reads end", () => Volatile.Read(ref onPool) == sent || Volatile.Read(ref inline) == ReadsMax);
            }
            Assert.InRange(Volatile.Read(ref inline), 1, ReadsMax - 1);
        }

        void TakeFrames()
        {
            if (Thread.CurrentThread.IsThreadPoolThread)
            {
                Interlocked.Increment(ref onPool);
            }
            else if (Interlocked.Increment(ref inline) < ReadsMax)
            {
                peer!.Write(frame); // The next read completes at once.
            }
        }
    }

    [Fact]
    public async Task The_owner_takes_a_large_frame_on_its_own_thread()
    {
        var takes = 0;
        await using var world = new PeerWorld();
        var node = world.Start(2, 2, options => options with { TakeFrames = () => Interlocked.Increment(ref takes) });
        using var peer = RawPeer.Connected(node.Port, 1, 2);
        peer.Write(RawPeer.Framed(new byte[TcpPeersOptions.TakeFramesBytesMax + 1]));
        peer.Write(RawPeer.Framed([], FrameKind.Goodbye)); // It is read after the receiver has passed on the frame.
        world.Until("it is down", () => node.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        Assert.Equal((1, 0), (node.Count(PeerEventKind.Frame, 1, PeerLane.Data), Volatile.Read(ref takes)));
    }

    [Fact]
    public async Task Reconnections_are_counted()
    {
        await using var world = new PeerWorld();
        var node = world.Start(22, 22);
        for (var round = 1; round <= 3; round++)
        {
            using var peer = RawPeer.Connected(node.Port, 21, 22);
            world.Until("it is up", () => node.Count(PeerEventKind.LinkUp, 21, PeerLane.Data) == round);
        }
        Assert.Equal(2, Counter.Read(world[22], "synod.peer.reconnects", "n21", "data"));
    }
}
