using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Node.Flow;

namespace Synod.Node.Tests.Flow;

public sealed class PacedLaneTests
{
    private const int Megabyte = 1_000_000;

    [Fact]
    public void Long_and_short_frames_arrive_whole_and_in_order()
    {
        var (wire, draws) = (new Wire(100, 40), new SplitMix64(1));
        var frames = Enumerable.Range(0, 60)
            .Select(n => FrameOf(n, 1 + (int)(draws.Next() % (8U << (n % 18))))).ToList();
        foreach (var frame in frames)
        {
            Assert.True(wire.Near.Send(PeerLane.Data, frame));
            wire.Pass((int)(draws.Next() % 10));
        }
        wire.Pass(3000);
        Assert.True(frames.Zip(wire.Far.Frames).Count(pair => pair.First.SequenceEqual(pair.Second.Bytes)) == 60);
    }

    [Fact]
    public void The_first_long_frame_shows_that_a_quick_link_has_slowed_down()
    {
        var wire = new Wire(1000, 2);
        wire.Near.Send(PeerLane.Data, FrameOf(1, 4 * Megabyte));
        wire.Pass(3000);

        wire.BytesPerSecond = 50_000;
        wire.Near.Send(PeerLane.Data, FrameOf(2, 50_000));
        wire.Pass(500);

        Assert.InRange(wire.Near.DataDelay.Queued.TotalMilliseconds, 450, 500);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(50_000)]
    public void Frames_between_two_marks_show_their_progress_on_a_link_that_has_slowed_down(int frameBytes)
    {
        var wire = new Wire(1000, 2);
        wire.Near.Send(PeerLane.Data, FrameOf(1, 4 * Megabyte));
        wire.Pass(3000);
        // Reports overtake the frames, as on a connection of their own.
        var queued = TimeSpan.Zero;
        wire.Copies = lane => [lane == PeerLane.Data ? queued : TimeSpan.Zero];

        for (var sent = 0; sent < Megabyte; sent += frameBytes)
        {
            queued += TimeSpan.FromSeconds(frameBytes / 50_000.0);
            wire.Near.Send(PeerLane.Data, FrameOf(2, frameBytes));
        }
        wire.Pass(5000);

        Assert.InRange(wire.Far.DataDelay.Progress.TotalSeconds, 2, 5);
    }

    [Fact]
    public void After_one_late_confirmation_a_long_frame_shows_its_progress()
    {
        var wire = new Wire(1000, 2);
        wire.Near.Send(PeerLane.Data, FrameOf(1, 4 * Megabyte));
        wire.Pass(3000);
        wire.BytesPerSecond = 100_000;
        wire.Near.Send(PeerLane.Data, FrameOf(2, 50_000));
        wire.Pass(1000);

        wire.Near.Send(PeerLane.Data, FrameOf(3, Megabyte));
        wire.Pass(5000);

        Assert.InRange(wire.Near.DataDelay.Progress.TotalSeconds, 4, 5);
    }

    [Fact]
    public void Lost_repeated_and_overtaking_pieces_never_mix_two_frames()
    {
        var (wire, draws) = (new Wire(100, 10), new SplitMix64(2));
        wire.Copies = _ => (draws.Next() % 8) switch
        {
            0 => [],
            1 => [TimeSpan.Zero, TimeSpan.FromMilliseconds(5)],
            2 => [TimeSpan.FromMilliseconds(draws.Next() % 700)],
            _ => [TimeSpan.Zero],
        };
        for (var n = 0; n < 150; n++)
        {
            Assert.True(wire.Near.Send(PeerLane.Data, FrameOf(n, 48_000)));
        }
        wire.Pass(60_000);
        Assert.InRange(wire.Far.Frames.Count, 20, 170);
        Assert.DoesNotContain(wire.Far.Frames, static frame => frame.Bytes.AsSpan(1).ContainsAnyExcept(frame.Bytes[1]));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(PeerLane.Bulk, 10, 40, 80)]
    [InlineData(PeerLane.Bulk, 20, 150, 120)]
    [InlineData(PeerLane.Data, 10, 40, 200)]
    [InlineData(PeerLane.Data, 20, 150, 330)]
    internal void A_lane_fills_the_line_but_not_its_queue(PeerLane lane, int mbit, int roundTrip, int queueMax)
    {
        var (wire, longest) = (new Wire(mbit, roundTrip), TimeSpan.Zero);
        for (var step = 0; step < 2000; step++)
        {
            wire.Near.Send(lane, FrameOf(0, 100_000));
            wire.Pass(10);
            longest = wire.Near.QueueTime > longest ? wire.Near.QueueTime : longest;
        }
        Assert.InRange(wire.Far.Frames.Count * 100_000.0 / (20 * wire.BytesPerSecond), 0.92, 1);
        Assert.InRange(longest.TotalMilliseconds, 0, queueMax);
    }

    [Fact]
    public void The_bulk_lane_yields_to_the_data_lane_and_does_not_starve()
    {
        var wire = new Wire(20, 40);
        for (var step = 0; step < 500; step++)
        {
            wire.Near.Send(PeerLane.Bulk, FrameOf(0, 100_000));
            wire.Near.Send(PeerLane.Data, FrameOf(0, 100_000));
            wire.Pass(20);
        }
        var bulk = wire.Far.Frames.Count(static frame => frame.Lane == PeerLane.Bulk);
        Assert.InRange((double)bulk / wire.Far.Frames.Count, 0.1, 0.35);
    }

    [Fact]
    public void A_window_leaves_its_minimum_after_the_route_has_become_longer()
    {
        var wire = new Wire(20, 10) { Delay = TimeSpan.FromMilliseconds(100) };
        for (var step = 0; step < 1500; step++)
        {
            wire.Far.Frames.RemoveRange(0, step == 1000 ? wire.Far.Frames.Count : 0);
            wire.Near.Send(PeerLane.Bulk, FrameOf(0, 100_000));
            wire.Pass(20);
        }
        // The smallest window would deliver 3.3 MB in these ten seconds.
        Assert.InRange(wire.Far.Frames.Count * 100_000, 7 * Megabyte, 25 * Megabyte);
    }

    [Fact]
    public void Both_ends_know_the_delay_of_a_long_frame_and_then_forget_it()
    {
        var wire = new Wire(1, 100);
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(6000);
        Assert.All([wire.Near.DataDelay, wire.Far.DataDelay], static delay =>
        {
            Assert.InRange(delay.RoundTrip.TotalSeconds, 0.1, 0.3);
            Assert.InRange(delay.BeforeRepeat.TotalSeconds, 5.75, 9);
            Assert.InRange(delay.Progress.TotalSeconds, 5, 6);
        });
        wire.Pass(5000);
        Assert.Single(wire.Far.Frames);
        Assert.All([wire.Near.DataDelay, wire.Far.DataDelay], static delay => Assert.Equal(default, delay.Queued));
    }

    [Fact]
    public void A_stalled_lane_holds_repetitions_back_but_no_deadline()
    {
        var wire = new Wire(10, 40) { Copies = static lane => lane == PeerLane.Control ? [TimeSpan.Zero] : [] };
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(5000);
        Assert.All([wire.Near.DataDelay, wire.Far.DataDelay], static delay =>
        {
            Assert.InRange(delay.Queued.TotalSeconds, 4.8, 5);
            Assert.Equal(default, delay.Progress);
        });
    }

    [Fact]
    public void A_stall_is_forgotten_while_the_other_direction_stays_busy()
    {
        var wire = new Wire(10, 40) { Copies = static lane => lane == PeerLane.Control ? [TimeSpan.Zero] : [] };
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(30_000);
        wire.Copies = static _ => [TimeSpan.Zero];
        for (var second = 0; second < 10; second++)
        {
            wire.Far.Send(PeerLane.Data, FrameOf(0, Megabyte / 4));
            wire.Pass(1000);
        }
        Assert.InRange(wire.Far.DataDelay.BeforeRepeat.TotalSeconds, 0.1, 1);
        Assert.InRange(wire.Far.DataDelay.Progress.TotalSeconds, 0.1, 1);
    }

    [Fact]
    public void Earlier_progress_does_not_count_while_the_other_direction_stalls()
    {
        var wire = new Wire(1, 100);
        wire.Far.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(9000);
        wire.Copies = static lane => lane == PeerLane.Control ? [TimeSpan.Zero] : [];
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(5000);
        Assert.Equal(default, wire.Far.DataDelay.Progress);
    }

    [Fact]
    public void A_quick_link_has_no_delay()
    {
        var wire = new Wire(1000, 1);
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(15);
        Assert.Single(wire.Far.Frames);
        Assert.Equal(default, wire.Near.DataDelay);
    }

    [Fact]
    public void Lost_reports_do_not_close_the_window_for_good()
    {
        var wire = new Wire(10, 40) { Copies = static lane => lane == PeerLane.Control ? [] : [TimeSpan.Zero] };
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(2000);
        Assert.Empty(wire.Far.Frames);
        wire.Copies = static _ => [TimeSpan.Zero];
        wire.Pass(2000);
        Assert.Single(wire.Far.Frames);
    }

    [Fact]
    public void A_full_queue_drops_frames_but_an_empty_one_takes_any()
    {
        var wire = new Wire(10, 40);
        Assert.True(wire.Near.Send(PeerLane.Data, FrameOf(0, Wire.QueueBytesMax + 1)));
        Assert.False(wire.Near.Send(PeerLane.Data, FrameOf(1, 10)));
        Assert.Equal(1, wire.Near.Drops);
    }

    [Fact]
    public void A_lane_that_is_not_up_passes_every_frame_unchanged()
    {
        var wire = new Wire(10, 40);
        var packets = 0;
        wire.Copies = _ => [TimeSpan.FromTicks(++packets)];
        wire.Near[PeerLane.Data].Reset(isUp: false);
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(2000);
        Assert.Equal((1, Megabyte), (packets, Assert.Single(wire.Far.Frames).Bytes.Length));
    }

    [Theory]
    [InlineData(101, 0, 1)]
    [InlineData(-1, 0, 1)]
    [InlineData(100, 100, 1)]
    [InlineData(100, -1, 1)]
    [InlineData(0, 0, 1)]
    public void A_piece_outside_its_frame_or_the_limit_is_malformed(int frameBytes, int position, int bytes)
    {
        var packet = new ByteWriter();
        new Piece(1000, frameBytes, position).WriteHeader(packet);
        packet.Take(bytes);
        Assert.Null(Piece.Read(packet.Memory, frameBytesMax: 100));
        Assert.Null(Piece.Read(packet.Memory[..(Piece.HeaderBytes - 1)], int.MaxValue));
    }

    [Fact]
    public void A_report_on_bytes_that_were_never_sent_confirms_nothing()
    {
        var wire = new Wire(10, 40) { Copies = static _ => [] };
        wire.Near.Send(PeerLane.Data, FrameOf(0, Megabyte));
        wire.Pass(1000);
        wire.Near[PeerLane.Data].Take(wire.Now, new LaneReport(PeerLane.Data, long.MaxValue, default, default));
        Assert.Equal(default, wire.Near.DataDelay.Progress);
    }

    /// <summary>The first byte stays 0, which is no kind of packet.</summary>
    private static byte[] FrameOf(int content, int length)
    {
        var frame = new byte[length];
        frame.AsSpan(1).Fill((byte)content);
        return frame;
    }
}
