using Synod.Simulation.Disk;
using Synod.Storage.Durable;
using Synod.Storage.Identity;

namespace Synod.Paxos.Durable.Tests;

public sealed class RecordFileTests
{
    private const int BlockBytes = RecordFileFormat.BlockBytes;

    /// <summary>The third batch exceeds the room of the file, so that the store copies it.</summary>
    private static readonly byte[][][] Batches =
        [[RecordOf(1, 10), []], [RecordOf(2, 5000)], [RecordOf(3, 300_000), RecordOf(4, 1)], [RecordOf(5, 700)]];

    private readonly SimulatedMedium _medium;

    public RecordFileTests()
    {
        var random = new Random(1);
        _medium = new SimulatedMedium(() => (ulong)random.NextInt64());
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("11")]
    public void After_a_torn_write_each_completed_batch_is_there_and_the_last_one_whole_or_not_at_all()
    {
        var crashes = 0;
        foreach (var torn in Enum.GetValues<TornWrite>())
        {
            for (var writes = 0; ; writes++)
            {
                var medium = _medium.Clone();
                medium.Torn = torn;
                medium.TornAtSector = writes % 2;
                var completed = AppendUntilWrite(medium, writes);
                if (completed == Batches.Length)
                {
                    break;
                }
                medium.LosePower();
                var found = new RecordFile(medium.Open()).Load();
                Assert.Equal(RecordsOf(found.Count == RecordsOf(completed).Count ? completed : completed + 1), found);
                crashes++;
            }
        }
        Assert.Equal(7 * Enum.GetValues<TornWrite>().Length, crashes);
    }

    [Fact]
    public void Records_that_only_the_cache_had_after_a_failed_sync_stay_once_they_were_loaded()
    {
        var store = new RecordFile(_medium.Open());
        _medium.WriteFaultOf = static _ => DiskFault.SyncFails;
        Assert.Throws<DirectoryRefusedException>(() => store.Append(Batches[0]));
        _medium.WriteFaultOf = null;
        _medium.KillProcess();
        Assert.Equal(Batches[0], new RecordFile(_medium.Open()).Load());

        _medium.LosePower();
        Assert.Equal(Batches[0], new RecordFile(_medium.Open()).Load());
    }

    [Theory]
    [Checklist("10")]
    [InlineData((int)DiskFault.WriteFails)]
    [InlineData((int)DiskFault.ShortWrite)]
    [InlineData((int)DiskFault.SyncFails)]
    [InlineData((int)DiskFault.NoSpace)]
    public void After_a_failed_write_nothing_more_is_written_and_the_old_records_stay(int fault)
    {
        var store = Open(batches: 1);
        _medium.WriteFaultOf = _ => (DiskFault)fault;
        Assert.Throws<DirectoryRefusedException>(() => store.Replace(Batches[1]));
        _medium.WriteFaultOf = null;
        Assert.Throws<DirectoryRefusedException>(() => store.Append(Batches[1]));

        _medium.LosePower();
        Assert.Equal(Batches[0], new RecordFile(_medium.Open()).Load());
    }

    [Fact]
    public void A_batch_whose_sync_the_disk_has_lost_is_missed()
    {
        var disk = _medium.Open();
        var store = new RecordFile(disk);
        // The disk reports the sync of the batch and drops it. The mark reaches the medium.
        _medium.SyncsAreLies = true;
        disk.OnSubmit = request =>
        {
            if (request.Offset < 2 * BlockBytes)
            {
                _medium.ForgetDirty(RecordFile.Name);
                _medium.SyncsAreLies = false;
            }
        };
        store.Append(Batches[0]);
        _medium.LosePower();
        AssertDamaged(_medium);
    }

    [Fact]
    [Checklist("11")]
    public void A_flipped_bit_is_refused_or_changes_no_record()
    {
        Open(batches: 2);
        var refusals = 0;
        for (var block = 0; block < 7; block++)
        {
            foreach (var within in (int[])[0, 7, 8, 16, 23, 24, 28, 32, 40, BlockBytes - 1])
            {
                var medium = _medium.Clone();
                medium.Rot(RecordFile.Name, block * BlockBytes + within, bits: 0x40);
                var error = Record.Exception(() => Assert.Equal(RecordsOf(2), new RecordFile(medium.Open()).Load()));
                Assert.True(error is null || (block >= 2 && error is DirectoryRefusedException), error?.Message);
                refusals += error is null ? 0 : 1;
            }
        }
        Assert.InRange(refusals, 30, 40);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(BlockBytes)]
    [InlineData(4 * BlockBytes + 100)]
    public void A_file_that_has_lost_its_end_is_refused(int length)
    {
        Open(batches: 2);
        _medium.Cut(RecordFile.Name, length);
        AssertDamaged(_medium);
    }

    [Fact]
    public void Any_batch_with_a_right_checksum_is_read_or_refused()
    {
        var random = new Random(1);
        var file = RecordFileFormat.NewFile([], out _);
        for (var i = 0; i < 2000; i++)
        {
            var content = random.GetItems<byte>([0, 1, 2, 0x7F, 0x80, 0xFF], random.Next(12));
            StateRecord.Write(2 * BlockBytes, content).CopyTo(file, 2 * BlockBytes);
            var error = Record.Exception(() => RecordFileFormat.Read(file));
            Assert.True(error is null or FormatException, $"{Convert.ToHexString(content)}: {error}");
        }
    }

    [Fact]
    public void On_a_real_disk_the_records_return_and_a_second_store_is_refused()
    {
        var directory = Directory.CreateTempSubdirectory("synod-records-");
        try
        {
            using (var store = new RecordFile(directory.FullName))
            {
                Array.ForEach(Batches, store.Append);
                Assert.Throws<DirectoryRefusedException>(() => new RecordFile(directory.FullName));
            }
            using var reopened = new RecordFile(directory.FullName);
            Assert.Equal(RecordsOf(Batches.Length), reopened.Load());
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_disposed_store_says_so()
    {
        var store = Open(batches: 1);
        store.Dispose();
        Assert.Throws<ObjectDisposedException>(store.Load);
        Assert.Throws<ObjectDisposedException>(() => store.Append(Batches[0]));
    }

    [Fact]
    public void A_store_deletes_no_file_of_the_user()
    {
        var directory = Directory.CreateTempSubdirectory("synod-records-");
        try
        {
            var notes = Path.Combine(directory.FullName, "notes.new");
            File.WriteAllText(notes, "keep");
            new RecordFile(directory.FullName).Dispose();
            Assert.True(File.Exists(notes));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static byte[] RecordOf(byte filling, int length) => [.. Enumerable.Repeat(filling, length)];

    private static List<byte[]> RecordsOf(int batches) => [.. Batches.Take(batches).SelectMany(static batch => batch)];

    private static void AssertDamaged(SimulatedMedium medium) =>
        Assert.True(Assert.Throws<DirectoryRefusedException>(() => new RecordFile(medium.Open())).IsDamage);

    /// <summary>Completes so many writes. The next one reaches the cache, and is never synced.</summary>
    /// <returns>The number of completed batches.</returns>
    private static int AppendUntilWrite(SimulatedMedium medium, int writes)
    {
        var disk = medium.Open();
        var store = new RecordFile(disk);
        disk.OnSubmit = _ => disk.CompletesByHand = writes-- == 0;
        return Batches.TakeWhile(batch => Record.Exception(() => store.Append(batch)) is null).Count();
    }

    private RecordFile Open(int batches)
    {
        var store = new RecordFile(_medium.Open());
        Array.ForEach(Batches[..batches], store.Append);
        return store;
    }
}
