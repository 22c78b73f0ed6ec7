using Synod.Storage.Format;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Storage.Tests;

/// <summary>A running journal finds damage that would stop its next recovery, and gets rid of it.</summary>
public sealed class JournalScrubTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Observer _observer = new();

    [Fact]
    public void A_sound_journal_is_never_reported_while_it_grows_is_trimmed_and_crashes()
    {
        var random = new Random(1);
        var world = Opened();
        for (var step = 0; step < 20_000; step++)
        {
            if (world.Mailboxes.Batches.Count < 4 && random.Next(4) == 0)
            {
                world.Post(random.Next(1, 3), random.Next(600));
                Trim(world, world.Persisted - Math.Min(world.Persisted, 20));
            }
            world.Turn();
            world.Disk.CompleteOne();
            world.Now += TimeSpan.FromMilliseconds(random.Next(30));
            if (step % 500 == 499)
            {
                var reported = _observer.SyncedUpTo;
                (random.Next(2) == 0 ? world.Medium.LosePower : (Action)world.Medium.KillProcess)();
                world = World.Opened(world.Medium, world.Options);
                world.Disk.CompletesByHand = true;
                // Otherwise a peer would take the crash for an old copy.
                Assert.InRange(reported, 1UL, world.LastNumber);
            }
        }
        Assert.Empty(_observer.Files);
    }

    [Fact]
    public void Every_damage_that_recovery_refuses_is_repaired()
    {
        var sound = Filled();
        var refused = 0;
        foreach (var name in sound.Medium.Names.Where(name => name != SegmentName.MarkFile))
        {
            for (var offset = 0; offset < World.Tiny.SegmentBytes; offset += 97)
            {
                var world = Filled();
                world.Medium.Rot(name, offset, 4);
                if (Record.Exception(() => World.Opened(world.Medium.Clone())) is JournalRefusedException)
                {
                    refused++;
                    AssertRepaired(world, name);
                }
            }
        }
        Assert.True(refused > 50, $"{refused} refused");
    }

    [Fact]
    public void A_lost_or_truncated_segment_is_repaired()
    {
        var (lost, cut) = (Filled(), Filled());
        lost.Medium.Lose(SegmentName.Of(1));
        AssertRepaired(lost, SegmentName.Of(1));
        cut.Medium.Cut(SegmentName.Of(2), 1000);
        AssertRepaired(cut, SegmentName.Of(2));
    }

    [Fact]
    public void A_damaged_mark_is_written_again_without_the_host()
    {
        var world = Filled();
        world.Medium.Rot(SegmentName.MarkFile, 8, 1);
        world.Medium.Rot(SegmentName.MarkFile, MarkSector.BlockBytes + 8, 1);
        RunUntil(world, () => _observer.Repairs == 1);
        Assert.Equal([SegmentName.MarkFile], _observer.Files);
        world.Medium.LosePower();
        World.Opened(world.Medium).AssertRecovered(world.LastNumber, world.LastNumber);
    }

    [Fact]
    public void A_damaged_segment_stays_until_the_host_has_trimmed_its_keys()
    {
        var world = Filled();
        world.Medium.Rot(SegmentName.Of(2), 20, 1);
        RunUntil(world, () => KeyToTrim(world) > 0);
        Trim(world, KeyToTrim(world) - 1);
        world.Settle();
        Assert.Contains(SegmentName.Of(2), world.Medium.Names);
        Assert.Equal(0, _observer.Repairs);
    }

    [Fact]
    public void Verification_keeps_to_its_rate()
    {
        const int Records = 40, RecordBytes = 100_000;
        var world = World.Opened(World.NewMedium(), new JournalOptions
        {
            SegmentBytes = 8 << 20,
            VerifyPauseMin = Pause,
            Observer = _observer,
        });
        world.Post(Records, RecordBytes);
        world.Turn();
        world.Medium.Rot(SegmentName.Of(1), Records * RecordBytes, 1);
        var began = world.Now;
        while (_observer.Files.Count == 0)
        {
            var next = world.Turn();
            world.Now = next > world.Now ? next : world.Now;
        }
        var expected = SnapshotScrub.SliceEvery * (Records * RecordBytes / SnapshotScrub.SliceBytes);
        Assert.InRange(world.Now - began, expected, expected * 2);
    }

    [Fact]
    public void A_stall_during_a_pass_does_not_delay_the_next_one()
    {
        var world = Filled();
        world.Now += TimeSpan.FromMinutes(1);
        world.Turn(); // A pass runs now.
        world.Now += TimeSpan.FromHours(1);
        PassMinute();

        world.Medium.Rot(SegmentName.Of(1), 20, 1);
        PassMinute();

        Assert.Equal([SegmentName.Of(1)], _observer.Files);

        void PassMinute()
        {
            for (var end = world.Now + TimeSpan.FromMinutes(1); world.Now < end; world.Now += SnapshotScrub.SliceEvery)
            {
                world.Turn();
            }
        }
    }

    private static ulong KeyToTrim(World world) =>
        world.Events.LastOrDefault(static e => e.Kind == JournalEventKind.Damaged).UpTo;

    private static void Trim(World world, ulong upTo)
    {
        var batch = world.Mailboxes.Rent();
        batch.SetCarry([1]);
        batch.Trim(0, upTo);
        Assert.True(world.Mailboxes.Batches.TryPost(batch));
    }

    private static void RunUntil(World world, Func<bool> condition)
    {
        for (var round = 0; !condition(); round++)
        {
            Assert.True(round < 20);
            world.Settle();
        }
    }

    private void AssertRepaired(World world, string name)
    {
        var repairs = _observer.Repairs;
        RunUntil(world, () => KeyToTrim(world) > 0);
        Assert.Equal(name, _observer.Files[^1]);
        var trimmed = KeyToTrim(world);
        Trim(world, trimmed);
        RunUntil(world, () => _observer.Repairs > repairs);
        world.Medium.LosePower();
        var again = World.Opened(world.Medium);
        Assert.Equal(world.LastNumber, again.LastNumber);
        Assert.Equal(world.LastNumber - trimmed, (ulong)again.Host.Records.Count);
    }

    private World Opened() =>
        World.Opened(World.NewMedium(), World.Tiny with { VerifyPauseMin = Pause, Observer = _observer });

    private World Filled()
    {
        var world = Opened();
        for (var i = 0; i < 8; i++)
        {
            world.Post(2, 400);
            world.Settle();
        }
        return world;
    }

    private sealed class Observer : IJournalObserver
    {
        public List<string> Files { get; } = [];

        public int Repairs { get; private set; }

        public ulong SyncedUpTo { get; private set; }

        public void Opened(ulong lastRecord) => SyncedUpTo = lastRecord;

        public void Synced(ulong upTo) => SyncedUpTo = upTo;

        public void Damaged(string file, string why) => Files.Add(file);

        public void Repaired() => Repairs++;

        public void SnapshotDamaged() => Assert.Fail("The journal has no snapshots.");
    }
}
