using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Journals;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Storage.Tests;

/// <summary>Which files of values and which segments are still needed.</summary>
public sealed class RetentionTests
{
    private static readonly Instant Now = new(1_000_000_000);

    private readonly IDisk _disk = World.NewMedium().Open();

    [Fact]
    public void A_file_is_named_while_its_snapshot_is_being_written_or_exists()
    {
        var retention = new ValueRetention(_disk);
        _disk.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, SnapshotName.Of(new Slot(5)), 0, new byte[1], 0));
        retention.Add(new Slot(4), [1, 2]);
        retention.Add(new Slot(5), [2]);
        retention.Begin(new Slot(6), [3]);

        retention.Update();
        Assert.Equal([2u, 3u], ((uint[])[1, 2, 3]).Where(retention.IsNamed));
        retention.End();
        retention.Update();

        Assert.Equal([2u], ((uint[])[1, 2, 3]).Where(retention.IsNamed));
        Assert.False(retention.IsEmpty);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(9, 3)]
    [InlineData(10, 5)]
    [InlineData(29, 5)]
    [InlineData(30, 9)]
    public void A_segment_is_needed_until_all_its_keys_and_those_of_older_ones_are_trimmed(ulong trimmed, ulong oldest)
    {
        var trimmer = NewTrimmer();
        trimmer.Trim(trimmed);
        trimmer.Trim(0);

        trimmer.Enter(5);

        Assert.Equal(oldest, trimmer.OldestNeeded);
    }

    [Fact]
    public void No_segment_is_deleted_before_the_newest_opening_is_safe()
    {
        var (trimmer, deletions) = (NewTrimmer(), 0UL);
        trimmer.Trim(10);
        trimmer.Enter(5);

        trimmer.OpeningIsSafe(4);
        trimmer.Turn(Now, ref deletions);
        Assert.Equal((0UL, 1UL), (deletions, trimmer.NeededFrom(1).Number));
        trimmer.OpeningIsSafe(5);
        trimmer.Turn(Now, ref deletions);
        trimmer.Turn(Now, ref deletions);

        Assert.Equal((1UL, 3UL), (deletions, trimmer.NeededFrom(1).Number));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 10)]
    [InlineData(3, 30)]
    public void A_damaged_segment_asks_for_one_opening_after_its_keys_are_trimmed(ulong damaged, ulong upToKey)
    {
        var trimmer = NewTrimmer();
        trimmer.Damaged = damaged;
        trimmer.Trim(upToKey - 1);
        Assert.Equal((upToKey, false), (trimmer.DamagedUpToKey, trimmer.NeedsOpening));

        trimmer.Trim(upToKey);
        Assert.True(trimmer.NeedsOpening);
        trimmer.Enter(5);

        Assert.Equal((0UL, false), (trimmer.DamagedUpToKey, trimmer.NeedsOpening));
    }

    /// <summary>The first segment has no key, and the last one has lower keys than the one before it.</summary>
    private SegmentTrimmer NewTrimmer() => new(
        _disk, TimeSpan.FromSeconds(1), [new(1, 2, 0), new(2, 4, 10), new(3, 6, 30)], new(4, 8, 20), oldestNeeded: 1);
}
