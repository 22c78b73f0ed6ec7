using Synod.Objects.Storage;

namespace Synod.Objects.RocksDb.Tests;

public sealed class CrashTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-rocksdb-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static byte[] Key(int number) => BitConverter.GetBytes(number).Reverse().ToArray();

    private static void Put(IOrderedMap map, int from, int count)
    {
        for (var i = from; i < from + count; i++)
        {
            var changes = new MapChanges();
            changes.Put(Key(i), new byte[10_000]);
            changes.Put("last"u8.ToArray(), Key(i));
            map.Write(changes);
        }
    }

    /// <summary>The files as they are at this moment are what a crash of the process leaves.</summary>
    private string CopyOfFiles()
    {
        var copy = Path.Combine(_directory, $"copy{Directory.GetDirectories(_directory).Length}");
        Directory.CreateDirectory(copy);
        foreach (var file in Directory.GetFiles(Path.Combine(_directory, "map")).Where(static file => !file.EndsWith("LOCK", StringComparison.Ordinal)))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }
        return copy;
    }

    /// <summary>RocksDB drops a column family, and then fails to write its options, as on a full disk.</summary>
    [Fact]
    public void A_state_that_is_deleted_with_an_error_does_not_keep_the_directory_locked()
    {
        var map = RocksDbMap.Open(_directory, 1 << 20);
        var unfinished = map.CreateEmpty();
        var obstacles = Enumerable.Range(0, 100)
            .Select(number => Directory.CreateDirectory(Path.Combine(_directory, $"OPTIONS-{number:d6}.dbtmp")))
            .ToList();

        unfinished.Dispose();
        map.Dispose();

        obstacles.ForEach(static obstacle => obstacle.Delete());
        RocksDbMap.Open(_directory, 1 << 20).Dispose();
    }

    [Fact]
    public void After_a_crash_the_map_has_all_changes_up_to_its_last_flush_and_none_after_it()
    {
        // There is memory for all entries, so nothing but the test writes files.
        using var map = RocksDbMap.Open(Path.Combine(_directory, "map"), 64 << 20);
        Put(map, 0, 700);
        map.Flush();
        Put(map, 700, 700);
        using var found = RocksDbMap.Open(CopyOfFiles(), 64 << 20);
        Assert.True(found.TryGet("last"u8, out var last));
        Assert.Equal(Key(699), last.ToArray());
        for (var i = 0; i < 1400; i++)
        {
            Assert.Equal(i < 700, found.TryGet(Key(i), out _));
        }
    }

    [Fact]
    public void The_state_of_a_snapshot_takes_effect_in_one_step()
    {
        using var map = RocksDbMap.Open(Path.Combine(_directory, "map"), 1 << 20);
        Put(map, 0, 10);
        map.Flush();
        var next = map.CreateEmpty();
        Put(next, 100, 10);
        using (var found = RocksDbMap.Open(CopyOfFiles(), 1 << 20))
        {
            Assert.True(found.TryGet(Key(0), out _)); // A crash now leaves the old state.
        }
        next.Replace();
        using (var found = RocksDbMap.Open(CopyOfFiles(), 1 << 20))
        {
            Assert.False(found.TryGet(Key(0), out _));
            Assert.True(found.TryGet(Key(109), out _));
        }
        map.Dispose();
        Assert.True(next.TryGet(Key(109), out _));
        next.Dispose();
        using var again = RocksDbMap.Open(Path.Combine(_directory, "map"), 1 << 20);
        Assert.True(again.TryGet(Key(100), out _));
    }

    /// <summary>Packing and searches read on other threads, also while the node stops or installs a snapshot.</summary>
    [Fact]
    public void A_frozen_state_can_be_read_after_its_map_is_closed()
    {
        var map = RocksDbMap.Open(Path.Combine(_directory, "map"), 1 << 20);
        Put(map, 0, 10);
        var frozen = map.Freeze();
        var next = map.CreateEmpty();
        next.Replace();
        map.Dispose();
        next.Dispose();
        Assert.True(frozen.TryGet(Key(9), out _));
        Assert.True(frozen.TryFindFirst(Key(0), out _));
        frozen.Dispose();
        using var again = RocksDbMap.Open(Path.Combine(_directory, "map"), 1 << 20);
        Assert.False(again.TryGet(Key(9), out _));
    }

    [Fact]
    public void A_closed_map_throws_instead_of_reading_freed_memory()
    {
        var map = RocksDbMap.Open(_directory, 1 << 20);
        Put(map, 0, 1);
        map.Dispose();
        Assert.Throws<ObjectDisposedException>(() => map.TryGet(Key(0), out _));
        Assert.Throws<ObjectDisposedException>(() => map.TryFindFirst(Key(0), out _));
        Assert.Throws<ObjectDisposedException>(() => Put(map, 1, 1));
    }

    [Fact]
    public void A_scan_can_end_after_its_reader_and_its_map_are_closed()
    {
        var map = RocksDbMap.Open(_directory, 1 << 20);
        Put(map, 0, 2);
        var frozen = map.Freeze();
        using (var scan = frozen.Scan([]).GetEnumerator())
        {
            Assert.True(scan.MoveNext());
            frozen.Dispose();
            map.Dispose();
            Assert.True(scan.MoveNext());
            Assert.Equal(Key(1), scan.Current.Key.ToArray());
        }
        RocksDbMap.Open(_directory, 1 << 20).Dispose(); // The end of the scan has unlocked the directory.
    }

    [Fact]
    public void An_empty_value_is_not_a_missing_one()
    {
        using var map = RocksDbMap.Open(_directory, 1 << 20);
        var changes = new MapChanges();
        changes.Put(Key(0), Array.Empty<byte>());
        map.Write(changes);
        Assert.True(map.TryGet(Key(0), out var value));
        Assert.True(value.IsEmpty);
    }

    [Fact]
    public void A_directory_that_is_in_use_is_not_damaged()
    {
        using var map = RocksDbMap.Open(_directory, 1 << 20);
        Assert.Throws<RocksDbException>(() => RocksDbMap.Open(_directory, 1 << 20));
    }

    [Fact]
    public void Two_new_states_share_no_entries()
    {
        using var map = RocksDbMap.Open(_directory, 1 << 20);
        using var one = map.CreateEmpty();
        Put(one, 0, 1);
        using var other = map.CreateEmpty();
        Assert.False(other.TryGet(Key(0), out _));
    }

    [Fact]
    public void A_damaged_block_is_not_the_end_of_the_entries_and_the_next_start_knows_of_it()
    {
        Fill();
        using (var table = File.OpenWrite(Assert.Single(Directory.GetFiles(_directory, "*.sst"))))
        {
            table.Position = table.Length / 2;
            table.Write("damage"u8);
        }
        using (var map = RocksDbMap.Open(_directory, 64 << 20))
        {
            using var frozen = map.Freeze();
            Assert.Throws<InvalidDataException>(() => frozen.Scan([]).Count());
            Assert.Throws<InvalidDataException>(() => map.TryGet(Key(0), out _));
        }
        Assert.Throws<InvalidDataException>(() => RocksDbMap.Open(_directory, 64 << 20));
    }

    [Theory]
    [InlineData("*.sst")]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    public void A_missing_file_is_damage(string pattern)
    {
        Fill();
        Array.ForEach(Directory.GetFiles(_directory, pattern), File.Delete);
        Assert.Throws<InvalidDataException>(() => RocksDbMap.Open(_directory, 64 << 20));
    }

    private void Fill()
    {
        using var map = RocksDbMap.Open(_directory, 64 << 20);
        Put(map, 0, 100);
    }
}
