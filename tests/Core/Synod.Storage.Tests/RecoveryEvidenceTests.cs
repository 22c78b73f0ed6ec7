using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Storage.Tests;

/// <summary>What recovery concludes from the smallest differences on the disk.</summary>
public sealed class RecoveryEvidenceTests
{
    private static readonly string First = SegmentName.Of(1);

    private readonly SimulatedMedium _medium = World.NewMedium();

    [Fact]
    public void A_settled_journal_is_continued_as_it_is()
    {
        WriteOneRecord();

        var report = World.Opened(_medium).Journal.Report;

        Assert.Equal((RecoveryDecision.Resume, 1UL), (report.Decision, report.Segment));
    }

    /// <summary>A later write must not complete the remains of an interrupted one.</summary>
    [Theory]
    [InlineData(1024)]
    [InlineData(1025)]
    [InlineData(4095)]
    public void One_byte_after_the_last_record_is_an_interrupted_write(int offset)
    {
        WriteOneRecord();
        _medium.Rot(First, offset, 1);

        var report = World.Opened(_medium).Journal.Report;

        Assert.Equal((RecoveryDecision.Rewrite, true, 1UL), (report.Decision, report.TailWasCut, report.LastNumber));
    }

    [Fact]
    public void The_loss_of_the_oldest_segment_is_refused_although_it_had_only_one_record()
    {
        var world = World.Opened(_medium);
        for (var record = 0; record < 2; record++)
        {
            world.Post(length: 1800);
            world.Settle();
        }
        Assert.Equal(2, world.Journal.Segments);
        _medium.LosePower();
        _medium.Lose(First);

        var refused = Assert.Throws<JournalRefusedException>(() => World.Opened(_medium));

        Assert.Equal(RecoveryDecision.RefuseGap, refused.Decision);
    }

    /// <summary>The power fails between that opening and the mark, so only the opening has the proof.</summary>
    [Fact]
    public void The_opening_of_a_recovery_proves_that_its_copies_were_synced()
    {
        var world = World.Opened(_medium);
        world.Post(length: 1500);
        world.Turn();
        Assert.Equal(1UL, world.Persisted);
        _medium.LosePower();
        var recovering = new World(_medium);
        SimulatedMedium? interrupted = null;
        recovering.Disk.OnSubmit = request =>
            interrupted ??= request.Name == SegmentName.MarkFile && request.Bytes.Length > 0 ? _medium.Clone() : null;
        recovering.Open();

        var copies = SegmentName.Of(recovering.Journal.Report.Segment);
        Assert.NotEqual(First, copies);
        interrupted!.Rot(copies, interrupted.Snapshot(copies).AsSpan().IndexOf(World.PayloadOf(1, 1500)), 1);

        Assert.Throws<JournalRefusedException>(() => World.Opened(interrupted));
    }

    [Fact]
    public void The_trimmer_asks_for_turns_only_while_it_deletes_and_never_at_once()
    {
        var (now, lastId, retry) = (new Instant(1_000_000_000), 0UL, TimeSpan.FromSeconds(1));
        var trimmer = new SegmentTrimmer(_medium.Open(), retry, [new(1, 4, 4)], new(2, 5, 5), oldestNeeded: 5);

        trimmer.Turn(now, ref lastId);
        Assert.InRange(trimmer.NextTurn(now) - now, TimeSpan.FromTicks(1), retry / 2);
        trimmer.Complete(new DiskCompletion(lastId, "busy", false), now);
        Assert.Equal(now + retry, trimmer.NextTurn(now));
        trimmer.Turn(now + retry, ref lastId);
        trimmer.Complete(new DiskCompletion(lastId, null, false), now + retry);

        Assert.Equal((Instant.Never, 1), (trimmer.NextTurn(now + retry), trimmer.Segments));
    }

    /// <summary>The scan reads in blocks, and the only later header is in the first or the second one.</summary>
    [Theory]
    [InlineData(-576)]
    [InlineData(-64)]
    [InlineData(1000)]
    public void A_header_far_behind_a_damaged_record_proves_that_it_was_synced(int beyondBlock)
    {
        const int BlockBytes = 64 << 10;
        var options = World.Tiny with
        {
            SegmentBytes = 4 * BlockBytes,
            BatchBytesMax = 2 * BlockBytes,
            WriteBytesMax = 2 * BlockBytes,
        };
        var world = World.Opened(_medium, options);
        world.Post(length: BlockBytes + beyondBlock);
        world.Turn();
        world.Post();
        world.Turn();
        _medium.LosePower();
        _medium.Rot(First, 1000, 1);

        Assert.Throws<JournalRefusedException>(() => World.Opened(_medium, options));
    }

    private void WriteOneRecord()
    {
        var world = World.Opened(_medium);
        world.Post();
        world.Settle();
        _medium.LosePower();
    }
}
