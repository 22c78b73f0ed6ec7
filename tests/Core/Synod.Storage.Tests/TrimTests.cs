using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Storage.Tests;

/// <summary>Old segments are deleted. After any crash the journal starts where its newest opening says.</summary>
public sealed class TrimTests
{
    [Fact]
    public void Trimmed_segments_are_deleted_after_a_synced_opening_oldest_first()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        FillSegments(world, 6);
        var before = Segments(medium);
        List<string> deleted = [];
        world.Disk.OnSubmit = request =>
        {
            if (request.Operation == DiskOperation.Delete)
            {
                deleted.Add(request.Name);
            }
        };
        Trim(world, 8);
        world.Settle();
        Assert.Empty(deleted); // There is no later opening yet that says they are not needed.
        FillSegments(world, 1);
        Assert.NotEmpty(deleted);
        Assert.Equal(before.Take(deleted.Count), deleted);
        Assert.Equal(deleted.Count, world.Journal.SegmentsRemoved);
        var used = Segments(medium).Count(name => medium.Snapshot(name).AsSpan().ContainsAnyExcept((byte)0));
        Assert.Equal(used, world.Journal.Segments);
    }

    [Fact]
    public void Trimmed_records_are_not_read_back_and_all_others_are()
    {
        var world = World.Opened(World.NewMedium());
        FillSegments(world, 6);
        var last = world.LastNumber;
        Trim(world, 9);
        FillSegments(world, 2);
        world.Mailboxes.Reads.TryPost(new JournalReadRequest(1, 0, 1, last, 1 << 20));
        world.Turn();
        var read = world.Events.Last(e => e.Kind == JournalEventKind.Read).Read!;
        Assert.Equal(Enumerable.Range(10, (int)last - 9).Select(key => (ulong)key), read.Records.Select(r => r.Key));
        Assert.Equal(0UL, read.DamagedKey);
    }

    [Fact]
    public void After_a_restart_recovery_starts_at_the_oldest_needed_segment_and_older_ones_are_deleted()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        FillSegments(world, 6);
        Trim(world, 9);
        // The power fails before any deletion succeeds.
        world.Disk.FaultOf = FailDeletions;
        FillSegments(world, 2);
        var all = Segments(medium).Count;
        medium.LosePower();
        var again = World.Opened(medium);
        Assert.InRange(again.Host.Records[0].Record.Number, 2UL, 10UL);
        Assert.Equal(world.LastNumber, again.LastNumber);
        again.Settle();
        Assert.True(Segments(medium).Count < all);
        Assert.True(again.Journal.SegmentsRemoved > 0);
    }

    [Fact]
    public void A_segment_that_is_not_needed_can_be_damaged_or_missing()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        FillSegments(world, 6);
        Trim(world, 12);
        world.Disk.FaultOf = FailDeletions;
        FillSegments(world, 2);
        medium.LosePower();
        medium.Rot(SegmentName.Of(1), RecordFormat.HeaderBytes + 200, 0xFF);
        medium.Lose(SegmentName.Of(2));
        var again = World.Opened(medium);
        Assert.Equal(world.LastNumber, again.LastNumber);
    }

    [Fact]
    public void A_needed_segment_that_is_missing_is_still_refused()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        FillSegments(world, 6);
        Trim(world, 5);
        FillSegments(world, 2);
        medium.LosePower();
        var oldest = Segments(medium)[0];
        medium.Lose(oldest);
        var again = new World(medium);
        var refused = Assert.Throws<JournalRefusedException>(again.Open);
        Assert.Equal(RecoveryDecision.RefuseGap, refused.Decision);
        // The host cannot interpret records after a gap. It would refuse them first, with a misleading message.
        Assert.Empty(again.Host.Records);
    }

    [Checklist("26")]
    [Fact]
    public void A_power_failure_at_any_request_loses_no_record_above_the_trimmed_ones()
    {
        for (var crashAt = 1; crashAt < 120; crashAt++)
        {
            var medium = World.NewMedium((ulong)crashAt);
            var world = World.Opened(medium);
            world.Disk.CompletesByHand = true;
            var left = crashAt;
            world.Disk.OnSubmit = _ => left--;
            var trim = 0UL;
            for (var i = 0; i < 60 && left > 0; i++)
            {
                world.Post(1, 300);
                if (i % 10 == 9)
                {
                    trim = world.Persisted > 4 ? world.Persisted - 4 : 0;
                    Trim(world, trim);
                }
                for (var step = 0; step < 6 && left > 0; step++)
                {
                    world.Turn();
                    if (left > 0)
                    {
                        world.Disk.CompleteOne();
                    }
                }
            }
            medium.LosePower();
            var again = World.Opened(medium);
            Assert.True(again.LastNumber >= world.Persisted, $"crash at {crashAt}");
            var numbers = again.Host.Records.Select(r => r.Record.Number).ToHashSet();
            for (var number = trim + 1; number <= world.Persisted; number++)
            {
                Assert.True(
                    numbers.Contains(number),
                    $"crash at {crashAt}: record {number} of {world.Persisted}, trimmed {trim}");
            }
        }
    }

    [Fact]
    public void The_opening_of_a_segment_contains_the_carry_of_the_last_batch_before_it()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        FillSegments(world, 3);
        Trim(world, 3, carry: [1, 2, 3]);
        FillSegments(world, 2);
        medium.LosePower();
        var again = World.Opened(medium);
        Assert.Equal([1, 2, 3], again.Host.Carry);
    }

    private static DiskFault FailDeletions(DiskRequest request) =>
        request.Operation == DiskOperation.Delete ? DiskFault.WriteFails : DiskFault.None;

    private static List<string> Segments(SimulatedMedium medium) =>
        [.. medium.Names.Where(name => SegmentName.TryParse(name, out _))];

    private static void Trim(World world, ulong upTo, byte[]? carry = null)
    {
        var batch = world.Mailboxes.Rent();
        batch.SetCarry(carry ?? [0xCA, 0x88]);
        batch.Trim(0, upTo);
        Assert.True(world.Mailboxes.Batches.TryPost(batch));
    }

    /// <summary>Posts records until <paramref name="segments"/> more segments are in use.</summary>
    private static void FillSegments(World world, int segments)
    {
        var last = world.Journal.Segments + world.Journal.SegmentsRemoved + segments;
        while (world.Journal.Segments + world.Journal.SegmentsRemoved < last)
        {
            world.Post(1, 900);
            world.Settle();
        }
    }
}
