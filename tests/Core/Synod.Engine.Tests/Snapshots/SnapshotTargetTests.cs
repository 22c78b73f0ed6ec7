using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Tests;

/// <summary>A node that fetches a snapshot gives up on a peer that is silent, not on itself when it is slow.</summary>
public sealed class SnapshotTargetTests
{
    private const ulong Cluster = 1;
    private static readonly NodeId Source = new(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private readonly SnapshotMailboxes _files = new(static () => { }, static () => { });
    private readonly SnapshotBoard _board = new(static () => { }, static () => { });
    private readonly ScriptedPeers _peers = new();
    private readonly SnapshotTarget _target;
    private Instant _now = new(1_000_000_000);
    private bool _isNeeded;

    public SnapshotTargetTests()
    {
        var self = new NodeId(1);
        var options =
            new NodeOptions { Self = self, ClusterId = Cluster, Identity = new DataIdentity(17), Members = [] };
        _target = new SnapshotTarget(
            options, _peers, new WholeNode.QuietObserver(), _files.Pieces, _board.Building, (_, _) => _isNeeded);
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []));
        Assert.True(_target.IsActive);
    }

    [Fact]
    public void A_peer_that_does_not_answer_is_given_up()
    {
        Wait(8);
        Assert.False(_target.IsActive);
    }

    /// <summary>A peer with a stalled disk answers heartbeats, but confirms no request.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peer_behind_a_growing_queue_is_given_up_unless_bytes_arrive(bool doBytesArrive)
    {
        for (var waited = Pause; waited <= Pause * 48; waited += Pause)
        {
            _peers.Delay = new LinkDelay(default, waited, doBytesArrive ? waited : default);
            Wait(1);
        }
        Assert.Equal(doBytesArrive, _target.IsActive);
    }

    [Fact]
    public void A_slow_disk_or_state_machine_of_its_own_is_no_silence_of_the_peer()
    {
        var offset = 0;
        for (; offset < SnapshotMailboxes.PiecesMax; offset++)
        {
            Take(offset);
        }
        for (var wait = 0; wait < 100; wait++)
        {
            Wait(1);
            Take(offset); // It answers each time, and nothing here has room for it.
        }
        Assert.True(_target.IsActive);
        Assert.True(_files.Pieces.TryTake(out _) && _board.Building.TryTake(out _));
        Take(offset);
        Assert.Equal(SnapshotMailboxes.PiecesMax, _files.Pieces.Count);
        Assert.True(_files.Pieces.TryTake(out _) && _board.Building.TryTake(out _));
        Wait(40);
        Assert.False(_target.IsActive); // Now it is the peer.
    }

    [Fact]
    public void A_peer_that_this_node_has_no_room_to_hear_is_not_silent()
    {
        Wait(100, isHeard: false);
        Assert.True(_target.IsActive);
        Wait(8);
        Assert.False(_target.IsActive);
    }

    [Fact]
    public void When_all_has_come_and_neither_an_end_nor_a_failure_is_told_it_is_given_up_in_the_end()
    {
        _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, 0, new byte[100]));
        _target.Built(_now, new BuildReport(new Slot(9), null));
        var whole = _now;
        while (_target.IsActive)
        {
            Wait(1);
            Assert.True(
                _now <= whole + SnapshotTarget.EndPatience + Pause,
                "it waits forever, and meanwhile the log is not asked for anything");
        }
        Assert.True(_now >= whole + SnapshotTarget.EndPatience); // The sync of a large file may take long.
    }

    [Fact]
    public void An_offer_of_more_than_any_state_takes_is_passed_over()
    {
        Wait(8);
        _target.Built(_now, new BuildReport(new Slot(9), null, IsDropped: true));
        _target.Turn(_now, Slot.Zero, isHeard: true);
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []) with { Length = 1L << 60 });
        Assert.False(_target.IsActive);
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []));
        Assert.True(_target.IsActive);
    }

    [Fact]
    public void A_late_report_of_an_abandoned_fetch_is_not_taken_for_the_next_one_of_the_same_slot()
    {
        _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, 0, new byte[100]));
        _target.FileFailed(_now, new Slot(9), "the disk is full");
        _now += TimeSpan.FromSeconds(6);
        _target.Turn(_now, Slot.Zero, isHeard: true);
        // The apply actor was suspended meanwhile, and now finishes its first batch.
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []));
        _target.Built(_now, new BuildReport(new Slot(9), null));
        _target.Built(_now, new BuildReport(new Slot(9), null, IsDropped: true));
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []));
        Assert.True(_target.IsActive);
        _target.Turn(_now, Slot.Zero, isHeard: true);
        var steps = new List<SnapshotStep>();
        while (_files.Pieces.TryTake(out var piece))
        {
            steps.Add(piece.Step);
        }
        Assert.Equal([SnapshotStep.Piece, SnapshotStep.Drop], steps); // Nothing of the new one is finished yet.
    }

    [Fact]
    public void A_late_sync_of_an_abandoned_file_does_not_make_the_next_fetch_of_the_same_slot_ready()
    {
        _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, 0, new byte[100]));
        _target.Built(_now, new BuildReport(new Slot(9), null));
        while (_target.IsActive)
        {
            Wait(1); // The sync of the file takes longer than the node waits.
        }
        _now += TimeSpan.FromSeconds(6);
        _target.Turn(_now, Slot.Zero, isHeard: true);
        _target.Built(_now, new BuildReport(new Slot(9), null, IsDropped: true));
        _target.Offered(_now, Source, Packet(SnapshotMessageKind.Offer, 0, []));
        Assert.True(_target.IsActive);
        _target.FileIsDurable(new Slot(9));
        Assert.Equal(Slot.Zero, _target.Ready); // No state has been built for it.
        _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, 0, new byte[100]));
        _target.Built(_now, new BuildReport(new Slot(9), null));
        _target.Turn(_now, Slot.Zero, isHeard: true);
        _target.FileIsDurable(new Slot(9));
        Assert.Equal(new Slot(9), _target.Ready);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 5)]
    [InlineData(90, 10)]
    public void A_lost_peer_is_awaited_as_long_as_its_pieces_have_taken(int secondsFetched, int secondsAwaited)
    {
        FetchFor(secondsFetched);
        var lostAt = _now;

        _target.LinkDown(_now, Source);
        for (var pauses = 0; _target.IsActive && pauses < 1000; pauses++)
        {
            Wait(1);
        }

        Assert.Equal(secondsAwaited, (_now - lostAt).TotalSeconds);
    }

    [Fact]
    public void A_piece_of_another_snapshot_of_the_same_slot_ends_the_fetch()
    {
        FetchFor(seconds: 10);

        _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, 10, [1]) with { Length = 99 });

        Assert.False(_target.IsActive);
    }

    [Fact]
    public void A_lost_piece_is_requested_once_as_soon_as_later_ones_arrive()
    {
        List<long> asked = [];
        _peers.OnSent = (_, frame) => asked.Add(SnapshotPacket.TryRead(frame, Cluster, out var p) ? p.Offset : -1);

        Take(0);
        Take(2);
        Take(2);
        Assert.Equal([1, 2, 1], asked);

        Take(1);
        Take(3);
        Assert.Equal([1, 2, 1, 2, 3, 2], asked);
    }

    [Theory]
    [InlineData(2, 0, true)]
    [InlineData(3, 4, false)]
    [InlineData(3, 5, true)]
    [InlineData(3, 0, true, true)]
    public void After_a_snapshot_its_source_gets_time_to_send_the_decrees(
        uint peer, int seconds, bool isFetched, bool isNeeded = false)
    {
        _isNeeded = isNeeded;
        FetchFor(seconds: 100);
        _target.Built(_now, new BuildReport(new Slot(9), null));
        Wait(1);
        _target.FileIsDurable(new Slot(9));
        _target.Installed(_now);

        var offer = Packet(SnapshotMessageKind.Offer, 0, []) with { Slot = new Slot(20) };
        _target.Offered(_now + TimeSpan.FromSeconds(seconds), new NodeId(peer), offer);

        Assert.Equal(isFetched, _target.IsActive);
    }

    private static SnapshotPacket Packet(SnapshotMessageKind kind, long offset, byte[] bytes) =>
        new(kind, Cluster, new Slot(9), offset, 100, bytes);

    private void Take(long offset) => _target.Take(_now, Source, Packet(SnapshotMessageKind.Piece, offset, [1]));

    /// <summary>One byte arrives each second.</summary>
    private void FetchFor(int seconds)
    {
        for (var offset = 0; offset < seconds; offset++)
        {
            Wait(4);
            Take(offset);
            Assert.True(_files.Pieces.TryTake(out _) && _board.Building.TryTake(out _));
        }
    }

    private void Wait(int pauses, bool isHeard = true)
    {
        for (var i = 0; i < pauses; i++)
        {
            _now += Pause;
            _target.Turn(_now, Slot.Zero, isHeard);
        }
    }
}
