using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Storage.Tests;

/// <summary>Crashes at every disk request, with every way in which a write can be interrupted.</summary>
public class CrashTests
{
    private const int Writes = 32;

    /// <summary>A carry of more than one sector, so that a crash can damage an opening after its header.</summary>
    private static readonly byte[] s_carry = World.PayloadOf(99, 600);

    private static readonly JournalOptions s_options = World.Tiny with { CarryBytesMax = 700 };

    private static World NewWorld(SimulatedMedium medium, bool mustExist = false)
    {
        var world = new World(medium, s_options with { MustExist = mustExist });
        world.Host.NextCarry = s_carry;
        return world;
    }

    private static World Opened(SimulatedMedium medium, bool mustExist = false)
    {
        var world = NewWorld(medium, mustExist);
        world.Open();
        Assert.True(world.Host.Carry is null || world.Host.Carry.AsSpan().SequenceEqual(s_carry));
        return world;
    }

    /// <summary>
    /// Runs a journal until <paramref name="crashAt"/> requests were submitted. The core posts records of several sizes
    /// and is idle from time to time. The requests of the disk complete one by one.
    /// </summary>
    private static (SimulatedMedium Medium, ulong Persisted, ulong Posted, bool Ended) RunUntil(int crashAt)
    {
        var medium = World.NewMedium();
        var world = NewWorld(medium);
        var submitted = 0;
        world.Disk.CompletesByHand = true;
        world.Disk.OnSubmit = _ => submitted++;
        var opening = new JournalOpening(world.Disk, world.Options, world.Host);
        while (!opening.Step())
        {
            if (submitted == crashAt)
            {
                return (medium, 0, 0, false);
            }
            world.Disk.CompleteOne();
        }
        world.Adopt(opening);
        for (var i = 0; i < Writes; i++)
        {
            world.Post(1 + i % 3, 10 + 150 * (i % 5));
            for (var turn = 0; turn < 4; turn++)
            {
                world.Turn();
                if (submitted >= crashAt)
                {
                    return (medium, world.Persisted, world.LastNumber, false);
                }
                world.Disk.CompleteOne();
                world.Now += i % 4 == 0 ? TimeSpan.FromMilliseconds(20) : TimeSpan.Zero;
            }
        }
        return (medium, world.Persisted, world.LastNumber, true);
    }

    private static IEnumerable<(TornWrite Manner, int Sector)> Tears()
    {
        yield return (TornWrite.Nothing, 0);
        yield return (TornWrite.Everything, 0);
        for (var sector = 0; sector < 5; sector++)
        {
            yield return (TornWrite.Prefix, sector);
            yield return (TornWrite.AllButOne, sector);
            yield return (TornWrite.OneGarbage, sector);
        }
        yield return (TornWrite.Random, 0);
    }

    private static void End(SimulatedMedium medium, TornWrite manner, int sector, bool power)
    {
        medium.Torn = manner;
        medium.TornAtSector = sector;
        if (power)
        {
            medium.LosePower();
        }
        else
        {
            medium.KillProcess();
        }
    }

    [Fact]
    public void Kills_of_a_quiet_journal_take_no_further_space()
    {
        var medium = World.NewMedium();
        var segments = new List<int>();
        for (var kills = 0; kills < 3; kills++)
        {
            var world = World.Opened(medium, World.Tiny with { SegmentBytes = 64 << 10 });
            world.Post();
            world.Turn();
            medium.KillProcess();
            segments.Add(medium.Names.Count(static name => SegmentName.TryParse(name, out _)));
        }
        Assert.Equal([1, 1, 1], segments);
    }

    [Fact]
    public void Kills_take_only_their_records_on_a_disk_that_cannot_read_past_its_cache()
    {
        var (medium, options) = (World.NewMedium(), World.Tiny with { SegmentBytes = 64 << 10 });
        for (var kills = 0UL; kills < 10; kills++)
        {
            var world = new World(medium, options);
            var opening = new JournalOpening(new CachedDisk(world.Disk), options, world.Host);
            Assert.True(opening.Step());
            world.Adopt(opening);
            world.AssertRecovered(kills, kills);
            world.Post();
            world.Turn();
            medium.KillProcess();
        }
        Assert.InRange(medium.UsedBytes, options.SegmentBytes, 2 * options.SegmentBytes);
    }

    [Checklist("28")]
    [Fact]
    [Trait("Category", "Slow")]
    public void After_a_crash_at_any_write_all_that_was_acknowledged_is_there()
    {
        var crashAt = 0;
        var cases = 0;
        for (var ended = false; !ended; crashAt++)
        {
            var run = RunUntil(crashAt);
            ended = run.Ended;
            foreach (var (manner, sector) in Tears())
            {
                foreach (var power in new[] { true, false })
                {
                    var medium = run.Medium.Clone();
                    End(medium, manner, sector, power);
                    var world = Opened(medium, mustExist: run.Persisted > 0);
                    world.AssertRecovered(run.Persisted, run.Posted);
                    var recovered = world.LastNumber;

                    // The journal continues, and all recovered records survive a power failure.
                    world.Post();
                    world.Turn();
                    Assert.Equal(recovered + 1, world.Persisted);
                    medium.LosePower();
                    Opened(medium).AssertRecovered(recovered + 1, recovered + 1);
                    cases++;
                }
            }
        }
        Assert.True(crashAt > 50 && cases > 1500, $"{crashAt} crash points, {cases} cases");
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_crash_at_any_write_of_recovery_itself_nothing_is_lost(bool readsPastCache)
    {
        var crashesInRecovery = 0;
        for (var crashAt = 4; ; crashAt++)
        {
            var run = RunUntil(crashAt);
            if (run.Ended)
            {
                break;
            }
            End(run.Medium, TornWrite.Everything, 0, power: false); // All writes are in the cache, none on the medium.
            for (var requests = 0; ; requests++)
            {
                var opened = false;
                foreach (var (manner, sector) in Tears())
                {
                    var medium = run.Medium.Clone();
                    opened = RecoverInPart(medium, requests, disk => readsPastCache ? disk : new CachedDisk(disk));
                    End(medium, manner, sector, power: true);
                    Opened(medium).AssertRecovered(run.Persisted, run.Posted);
                    crashesInRecovery++;
                }
                if (opened)
                {
                    break;
                }
            }
        }
        Assert.True(crashesInRecovery > 1000, $"{crashesInRecovery}");
    }

    /// <returns>Whether recovery needed at most this number of requests.</returns>
    private static bool RecoverInPart(SimulatedMedium medium, int requests, Func<IDisk, IDisk>? wrap = null)
    {
        var world = NewWorld(medium);
        world.Disk.CompletesByHand = true;
        var opening = new JournalOpening(wrap?.Invoke(world.Disk) ?? world.Disk, world.Options, world.Host);
        for (var i = 0; i < requests && !opening.Step(); i++)
        {
            world.Disk.CompleteOne();
        }
        return opening.Step();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void After_a_crash_at_any_write_the_journal_opens_on_a_full_disk()
    {
        foreach (var (crashed, persisted, posted) in CrashesOnAFullDisk(Tears()))
        {
            var world = Opened(crashed, mustExist: true);
            world.AssertRecovered(persisted, posted);
            var recovered = world.LastNumber;
            var withoutWrite = crashed.Clone();
            End(withoutWrite, TornWrite.Nothing, 0, power: true);
            var again = Opened(withoutWrite, mustExist: true);
            again.AssertRecovered(recovered, recovered);
            Assert.Equal(RecoveryDecision.Resume, again.Journal.Report.Decision);

            crashed.CapacityBytes = long.MaxValue; // The current segment may have no room.
            world.Post();
            world.Turn();
            Assert.Equal(recovered + 1, world.Persisted);
            crashed.LosePower();
            Opened(crashed).AssertRecovered(recovered + 1, recovered + 1);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void After_a_crash_of_recovery_on_a_full_disk_nothing_is_lost()
    {
        (TornWrite Manner, int Sector)[] tears =
            [(TornWrite.Everything, 0), (TornWrite.OneGarbage, 0), (TornWrite.OneGarbage, 1), (TornWrite.Random, 0)];
        foreach (var (crashed, persisted, posted) in CrashesOnAFullDisk(tears))
        {
            var opened = false;
            for (var requests = 0; !opened; requests++)
            {
                foreach (var (manner, sector) in tears)
                {
                    var medium = crashed.Clone();
                    opened = RecoverInPart(medium, requests);
                    End(medium, manner, sector, power: manner != TornWrite.Random);
                    var world = Opened(medium, mustExist: true);
                    world.AssertRecovered(persisted, posted);
                    medium.LosePower();
                    Opened(medium, mustExist: true).AssertRecovered(world.LastNumber, world.LastNumber);
                }
            }
        }
    }

    [Fact]
    public void Records_whose_sync_failed_are_durable_after_a_start_on_a_full_disk()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        world.Disk.FaultOf = static _ => DiskFault.SyncFails;
        world.Post(3, 300);
        world.Turn();
        medium.KillProcess();
        medium.CapacityBytes = medium.UsedBytes;
        World.Opened(medium).AssertRecovered(3, 3);
        medium.LosePower();
        World.Opened(medium).AssertRecovered(3, 3);
    }

    /// <summary>Such a disk gets acknowledged records written again, and a crash can damage them.</summary>
    [Fact]
    public void A_full_disk_that_cannot_read_past_its_cache_loses_no_record_unnoticed()
    {
        var (opened, refusals) = (false, 0);
        for (var requests = 0; !opened; requests++)
        {
            var medium = World.NewMedium();
            var world = Opened(medium);
            world.Post();
            world.Turn();
            Assert.Equal(1UL, world.Persisted);
            medium.LosePower();
            medium.CapacityBytes = medium.UsedBytes;
            opened = RecoverInPart(medium, requests, static disk => new CachedDisk(disk));
            End(medium, TornWrite.OneGarbage, 0, power: true);
            try
            {
                Opened(medium, mustExist: true).AssertRecovered(1, 1);
            }
            catch (JournalRefusedException) when (!opened)
            {
                refusals++;
            }
        }
        Assert.Equal(1, refusals);
    }

    private sealed class CachedDisk(IDisk disk) : IDisk
    {
        public IReadOnlyList<string> List() => disk.List();

        public long LengthOf(string name) => disk.LengthOf(name);

        public int Read(string name, long offset, Span<byte> into) => disk.Read(name, offset, into);

        public void Submit(in DiskRequest request) => disk.Submit(request);

        public bool TryTakeCompletion(out DiskCompletion completion) => disk.TryTakeCompletion(out completion);
    }

    /// <summary>Every crash after the first record, by a power failure and by the end of the process.</summary>
    private static IEnumerable<(SimulatedMedium Medium, ulong Persisted, ulong Posted)> CrashesOnAFullDisk(
        IEnumerable<(TornWrite Manner, int Sector)> tears)
    {
        for (var crashAt = 0; RunUntil(crashAt) is { Ended: false } run; crashAt++)
        {
            foreach (var (manner, sector) in run.Posted > 0 ? tears : [])
            {
                foreach (var power in new[] { true, false })
                {
                    var medium = run.Medium.Clone();
                    End(medium, manner, sector, power);
                    medium.CapacityBytes = medium.UsedBytes;
                    yield return (medium, run.Persisted, run.Posted);
                }
            }
        }
    }

    [Checklist("6")]
    [Fact]
    public void A_disk_that_skips_the_sync_is_caught()
    {
        var medium = World.NewMedium();
        var world = World.Opened(medium);
        medium.SyncsAreLies = true;
        world.Post();
        world.Turn();
        Assert.Equal(1UL, world.Persisted);
        End(medium, TornWrite.Nothing, 0, power: true);
        var again = World.Opened(medium);
        Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => again.AssertRecovered(world.Persisted, world.Persisted));
    }

    [Fact]
    public void A_torn_write_damages_nothing_that_was_synced_before()
    {
        var world = World.Opened(World.NewMedium());
        var last = -1L;
        world.Disk.OnSubmit = request =>
        {
            Check.That(request.Offset % SimulatedMedium.SectorBytes == 0);
            if (request.Operation == DiskOperation.WriteAndSync && request.Name == "journal-0000000000000001")
            {
                Assert.True(request.Offset >= last, "a sector was written twice");
                last = request.Offset + request.Bytes.Length;
            }
        };
        for (var i = 0; i < 5; i++)
        {
            world.Post(length: 30);
            world.Turn();
        }
        Assert.True(last > 5 * 512);
    }
}
