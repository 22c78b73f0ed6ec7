using FsCheck;
using FsCheck.Fluent;
using Synod.Simulation.Disk;
using Synod.Storage.Disks;
using Synod.Storage.Durable;
using Synod.Storage.Identity;
using static Synod.Paxos.Durable.Tests.DurableScenarioTests;

namespace Synod.Paxos.Durable.Tests;

public class AlternatingStoreTests
{
    private static readonly string[] States = ["initial", "second", "third", "fourth", "fifth"];

    /// <summary>
    /// Starts all saves, and stops after <paramref name="requests"/> requests. The store may not see the completion of
    /// the last one.
    /// </summary>
    /// <returns>The numbers of acknowledged and started saves, and whether all saves are complete.</returns>
    private static (int Acknowledged, int Begun, bool Ended) RunUntil(
        SimulatedMedium medium, int requests, bool lastIsHeard)
    {
        var disk = medium.Open();
        disk.CompletesByHand = true;
        var store = new AlternatingStore(disk, "paxos");
        var acknowledged = 0;
        var carriedOut = 0;
        foreach (var state in States)
        {
            store.BeginSave(Bytes(state));
            while (store.IsSaving)
            {
                if (carriedOut == requests || !disk.CompleteOne())
                {
                    return (acknowledged, acknowledged + 1, false);
                }
                carriedOut++;
                if (carriedOut < requests || lastIsHeard)
                {
                    store.Turn();
                }
            }
            acknowledged++;
        }
        while (carriedOut < requests && disk.CompleteOne())
        {
            carriedOut++;
        }
        return (acknowledged, acknowledged, carriedOut < requests);
    }

    [Fact]
    public void After_a_crash_at_any_operation_all_that_was_acknowledged_is_there()
    {
        var cases = 0;
        var ended = false;
        for (var requests = 0; !ended; requests++)
        {
            foreach (var heard in new[] { true, false })
            {
                foreach (var power in new[] { true, false })
                {
                    var medium = NewMedium();
                    var run = RunUntil(medium, requests, heard);
                    ended = run.Ended;
                    if (power)
                    {
                        medium.LosePower();
                    }
                    else
                    {
                        medium.KillProcess();
                    }
                    var store = Open(medium);
                    Assert.InRange((int)store.Serial, run.Acknowledged, run.Begun);
                    Assert.Equal(store.Serial == 0 ? null : States[store.Serial - 1], TextOf(store));

                    // The store can save again, and that save survives another crash.
                    store.Save(Bytes("after"), () => { });
                    medium.LosePower();
                    Assert.Equal("after", TextOf(Open(medium)));
                    Assert.InRange(medium.Names.Count, 1, 2);
                    cases++;
                }
            }
        }
        Assert.True(cases >= 4 * (States.Length + 3), $"{cases}");
    }

    [Checklist("P5", "10")]
    [Theory]
    [InlineData(DiskFault.WriteFails)]
    [InlineData(DiskFault.ShortWrite)]
    [InlineData(DiskFault.SyncFails)]
    [InlineData(DiskFault.NoSpace)]
    internal void Failed_saves_never_touch_the_only_good_copy(DiskFault fault)
    {
        // If a store switches files before the write has succeeded, the second failed save destroys the last good copy.
        var medium = Saved("initial", "second");
        for (var i = 0; i < 4; i++)
        {
            var disk = medium.Open();
            var store = new AlternatingStore(disk, "paxos");
            Assert.Equal("second", TextOf(store));
            disk.FaultOf = _ => fault;
            Assert.Throws<DirectoryRefusedException>(() => store.Save(Bytes("third"), () => { }));
            Assert.Equal("second", TextOf(store));
            Assert.NotNull(store.Fault);
            Assert.Throws<InvariantViolatedException>(() => store.BeginSave(Bytes("third")));
            medium.LosePower();
        }
        var healed = Open(medium);
        Assert.Equal("second", TextOf(healed));
        healed.Save(Bytes("third"), () => { });
        Assert.Equal("third", TextOf(Open(medium)));
    }

    /// <summary>Proves that the test above can find its bug, with a store that has it.</summary>
    [Checklist("P5")]
    [Fact]
    public void A_store_that_toggles_too_early_loses_its_only_good_copy()
    {
        var medium = NewMedium();
        var disk = medium.Open();
        var store = new EagerToggleStore(disk);
        Assert.True(store.Save(Bytes("initial")));
        Assert.True(store.Save(Bytes("second")));
        Assert.Equal(Bytes("second"), new EagerToggleStore(medium.Open()).State);
        disk.FaultOf = _ => DiskFault.ShortWrite;
        Assert.False(store.Save(Bytes("a longer third")));
        Assert.False(store.Save(Bytes("a longer third")));
        medium.Torn = TornWrite.Everything;
        medium.LosePower();
        Assert.NotEqual(Bytes("second"), new EagerToggleStore(medium.Open()).State);
    }

    [Fact]
    public void A_failed_deletion_comes_after_the_save_and_stops_the_next()
    {
        var medium = Saved("initial", "second");
        var disk = medium.Open();
        var store = new AlternatingStore(disk, "paxos");
        disk.FaultOf = request => request.Operation == DiskOperation.Delete ? DiskFault.WriteFails : DiskFault.None;
        store.BeginSave(Bytes("third"));
        Assert.True(store.Turn());
        Assert.Equal("third", TextOf(store));
        Assert.NotNull(store.Fault);
        medium.LosePower();
        var again = Open(medium);
        Assert.Equal("third", TextOf(again));
        again.Save(Bytes("fourth"), () => { });
        Assert.Equal([FileOf(3), FileOf(4)], medium.Names);
    }

    [Fact]
    public void Nothing_is_acknowledged_before_the_disk_says_so()
    {
        var medium = Saved("initial");
        var disk = medium.Open();
        disk.CompletesByHand = true;
        var store = new AlternatingStore(disk, "paxos");
        store.BeginSave(Bytes("second"));
        Assert.False(store.Turn());
        Assert.Equal("initial", TextOf(store));
        Assert.Throws<InvariantViolatedException>(() => store.BeginSave(Bytes("third")));
        disk.CompleteOne();
        Assert.True(store.Turn());
        Assert.Equal("second", TextOf(store));
    }

    [Checklist("11")]
    [Fact]
    public void A_flipped_bit_anywhere_in_the_newest_is_refused_and_in_the_older_harmless()
    {
        var length = Saved("initial", "second").Snapshot(FileOf(2)).Length;
        for (var offset = 0; offset < length; offset++)
        {
            var newest = Saved("initial", "second");
            newest.Rot(FileOf(2), offset, 0x10);
            Assert.Throws<DirectoryRefusedException>(() => Open(newest));
            var older = Saved("initial", "second");
            older.Rot(FileOf(1), offset, 0x10);
            Assert.Equal("second", TextOf(Open(older)));
        }
    }

    [Fact]
    public void A_missing_file_is_detected()
    {
        foreach (var (states, lost) in new[] { (2, 2), (3, 3), (3, 2) })
        {
            var medium = Saved(States[..states]);
            medium.Lose(FileOf(lost));
            if (states == 2)
            {
                // After the first save there is also only one file with serial 1, so this loss cannot be detected.
                Assert.Equal("initial", TextOf(Open(medium)));
                continue;
            }
            Assert.Contains("missing", Assert.Throws<DirectoryRefusedException>(() => Open(medium)).Message,
                StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_later_format_is_refused_as_such()
    {
        var medium = Saved("initial", "second");
        var file = medium.Snapshot(FileOf(2));
        file[7]++;
        Overwrite(medium, 2, file);
        Assert.Contains("does not know", Assert.Throws<DirectoryRefusedException>(() => Open(medium)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Another_files_record_under_the_newest_name_is_refused()
    {
        var medium = Saved("initial", "second");
        Overwrite(medium, 2, medium.Snapshot(FileOf(1)));
        Assert.Throws<DirectoryRefusedException>(() => Open(medium));
    }

    [Fact]
    public void Records_come_back_and_random_bytes_never_pass() =>
        Prop.ForAll<ulong, byte[]>((serial, state) =>
        {
            var record = StateRecord.Write(serial, state);
            var isIntact = StateRecord.Read(record, out var readSerial, out var readState) == StateVerdict.Intact;
            byte[] longer = [.. record, 0];
            return isIntact && readSerial == serial && readState.Span.SequenceEqual(state)
                && StateRecord.Read(state, out _, out _) != StateVerdict.Intact
                && StateRecord.Read(longer, out _, out _) == StateVerdict.Damaged;
        }).Check(Config.QuickThrowOnFailure);

    [Fact]
    public void A_state_above_the_limit_is_refused_and_the_store_stays_usable()
    {
        var store = Open(NewMedium());
        Assert.Throws<ArgumentOutOfRangeException>(() => store.Save(new byte[StateRecord.StateBytesMax + 1]));
        store.Save(Bytes("initial"));
        Assert.Equal("initial", TextOf(store));
    }

    [Fact]
    public void The_buffer_of_a_saved_state_can_be_reused()
    {
        var store = Open(NewMedium());
        var buffer = "initial"u8.ToArray();
        store.Save(buffer);
        Array.Clear(buffer);
        Assert.Equal("initial", TextOf(store));
    }

    [Fact]
    public void A_save_after_a_failed_one_names_the_failure()
    {
        var disk = NewMedium().Open();
        var store = new AlternatingStore(disk, "paxos");
        disk.FaultOf = static _ => DiskFault.NoSpace;
        var first = Assert.Throws<DirectoryRefusedException>(() => store.Save(Bytes("initial")));
        Assert.Equal(first.Message, Assert.Throws<DirectoryRefusedException>(() => store.Save(Bytes("next"))).Message);
    }

    [Fact]
    public void Two_stores_on_one_disk_keep_two_files_each()
    {
        var medium = NewMedium();
        var disk = medium.Open();
        disk.CompletesByHand = true;
        AlternatingStore[] stores = [new(disk, "a"), new(disk, "b")];
        stores[0].Save(Bytes("initial"), () => disk.CompleteOne());
        for (var i = 0; i < 20; i++)
        {
            stores[i % 2].Save(Bytes($"{i}"), () => disk.CompleteOne());
            while (disk.CompleteOne())
            {
                // The background thread of a real disk is quicker than the next save.
            }
        }
        Assert.Equal(4, medium.Names.Count);
    }

    [Fact]
    public void On_a_real_disk_it_is_the_same()
    {
        var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        try
        {
            for (var i = 0; i < States.Length; i++)
            {
                using var directory = new LockedDirectory(path);
                var store = new AlternatingStore(directory.OpenDisk(), "paxos");
                Assert.Equal(i == 0 ? null : States[i - 1], TextOf(store));
                store.Save(Bytes(States[i]), () => Thread.Yield());
            }
        }
        finally
        {
            Directory.Delete(path, recursive: true);
        }
    }
}
