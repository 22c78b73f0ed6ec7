using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

/// <summary>Queues and credit have limits, on every transport.</summary>
public sealed class BackPressureTests
{
    [Fact]
    public async Task A_frame_at_the_limit_is_sent_and_one_byte_more_is_refused()
    {
        const int Max = 5_000;
        await using var world = PeerWorld.Connected(2, options => options with { FrameBytesMax = Max });
        Assert.False(world[1].Send(2, PeerLane.Data, new byte[Max + 1]));
        Assert.Equal(1, world[1].Log.CountOf("exceeds the limit of 5000"));
        Assert.True(world[1].Send(2, PeerLane.Data, new byte[Max]));
        world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.Equal(Max, world[2].Of(PeerEventKind.Frame, 1).Single().Frame.Length);
    }

    [Checklist("30")]
    [Fact]
    public async Task A_full_queue_drops_and_counts_and_takes_frames_again_when_there_is_room()
    {
        const int FrameBytes = 100_000;
        await using var world = PeerWorld.Connected(2, options => options with
        {
            DataSendBytesMax = 3 * FrameBytes,
            ReceiveBytesMax = FrameBytes,
        });
        world[2].Drains = false;
        var taken = SendUntilFull(world[1], 2, PeerLane.Data, FrameBytes);
        Assert.Equal(1, Counter.Read(world[1], "synod.peer.frames.dropped", "n2", "data"));
        Assert.Equal(1, world[1].Log.CountOf("The Data queue to n2 is full"));
        Assert.True(world[1].Send(2, PeerLane.Control, "another lane"));

        world[2].Drains = true;
        world.Until("all that was taken arrives", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == taken);
        // The sender frees the room only after its write has returned, which can be after the arrival.
        world.Until("there is room again", () => world[1].Send(2, PeerLane.Data, new byte[FrameBytes]));
        world.Until("one more arrives", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == taken + 1);
        // Both nodes count a frame only after it has passed.
        var bytes = (taken + 1L) * (FrameBytes + FrameCodec.HeaderBytes);
        world.Until("all is counted", () => Counter.Read(world[1], "synod.peer.frames.sent", "n2", "data") == taken + 1
            && Counter.Read(world[2], "synod.peer.frames.received", "n1", "data") == taken + 1
            && Counter.Read(world[1], "synod.peer.sent", "n2", "data") == bytes
            && Counter.Read(world[2], "synod.peer.received", "n1", "data") == bytes);
    }

    [Fact]
    public async Task A_frame_larger_than_the_queue_still_passes_when_nothing_else_waits()
    {
        await using var world = PeerWorld.Connected(2, options => options with { ControlSendBytesMax = 1_000 });
        Assert.True(world[1].Send(2, PeerLane.Control, new byte[1_000_000]));
        world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Control) == 1);
    }

    [Checklist("30")]
    [Fact]
    public async Task A_slow_receiver_stalls_no_other_peer()
    {
        await using var world = PeerWorld.Connected(3, options => options with
        {
            DataSendBytesMax = 1_000_000,
            ReceiveBytesMax = 100_000,
        });
        world[3].Drains = false;
        SendUntilFull(world[1], 3, PeerLane.Data, 100_000);
        for (var round = 0; round < 100; round++)
        {
            Assert.True(world[1].Send(2, PeerLane.Data, "swift"));
            world.Until("it is there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == round + 1);
        }
    }

    [Fact]
    public async Task A_flooded_lane_does_not_hold_up_another_lane_of_the_same_owner()
    {
        await using var world = PeerWorld.Connected(3, options => options with
        {
            BulkSendBytesMax = 1_000_000,
            ReceiveBytesMax = 1_000_000,
        });
        world[3].Drains = false;
        SendUntilFull(world[1], 3, PeerLane.Bulk, 1_000);
        Assert.True(world[1].Send(3, PeerLane.Control, "heartbeat"));
        Assert.True(world[2].Send(3, PeerLane.Data, "urgent"));
        world.Until("both have arrived", () =>
            Counter.Read(world[3], "synod.peer.frames.received", "n1", "control") == 1
            && Counter.Read(world[3], "synod.peer.frames.received", "n2", "data") == 1);
        var first = new List<PeerEvent>();
        while (first.Count < 4 && world[3].Peers.TryTakeEvent(out var taken))
        {
            first.Add(taken);
        }
        Assert.Contains(first, e => e.From.Number == 1 && e.Lane == PeerLane.Control);
        Assert.Contains(first, e => e.From.Number == 2 && e.Lane == PeerLane.Data);
    }

    [Fact]
    public async Task Undelivered_frames_are_bounded_by_count_and_reading_goes_on_when_they_are_taken()
    {
        const int FramesMax = 64;
        const int BufferFrames = 100;
        await using var world = PeerWorld.Connected(2, options => Wire.WithBuffers(
            options with { ReceiveFramesMax = FramesMax }, BufferFrames * (FrameCodec.HeaderBytes + 1)));
        world[2].Drains = false;
        const int Sent = 20_000;
        world[1].Peers.Hold();
        for (var frame = 0; frame < Sent; frame++)
        {
            Assert.True(world[1].Send(2, PeerLane.Data, [(byte)frame]));
        }
        world[1].Peers.Flush();
        // This frame on another lane was sent after all others. When it arrives, an unbounded reader would have them
        // all.
        Assert.True(world[1].Send(2, PeerLane.Control, "behind"));
        world.Until("the other lane's frame is there", () =>
            Counter.Read(world[2], "synod.peer.frames.received", "n1", "control") == 1);
        world.Until(
            "reading stopped", () => Counter.Read(world[2], "synod.peer.frames.received", "n1", "data") >= FramesMax);
        Assert.InRange(
            Counter.Read(world[2], "synod.peer.frames.received", "n1", "data"), FramesMax, FramesMax + BufferFrames);
        world[2].Drains = true;
        world.Until("all are there", () => world[2].Count(PeerEventKind.Frame, 1, PeerLane.Data) == Sent);
        Assert.All(
            world[2].Of(PeerEventKind.Frame, 1).Where(e => e.Lane == PeerLane.Data).Select((e, index) => (e, index)),
            pair => Assert.Equal((byte)pair.index, pair.e.Frame.Span[0]));
    }

    /// <summary>
    /// Sends until a frame is dropped, and returns the number of accepted ones. If more are accepted than the system's
    /// buffers and all queues can hold, some queue has no limit.
    /// </summary>
    private static int SendUntilFull(PeerNode from, uint to, PeerLane lane, int frameBytes)
    {
        const int BytesMax = 500_000_000;
        var taken = 0;
        while (from.Send(to, lane, new byte[frameBytes]))
        {
            taken++;
            Assert.InRange((long)taken * frameBytes, 1, BytesMax);
        }
        return taken;
    }
}
