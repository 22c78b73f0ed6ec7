using Microsoft.Extensions.Logging.Abstractions;
using Synod.Blobs.Chunks;
using Synod.Hosting.Machines;
using Synod.Node.Stores.Blobs.Files;
using Synod.Storage.Disks;

namespace Synod.Node.Tests.Stores;

/// <summary>Short chunks in a real directory.</summary>
[Trait("Category", "Slow")]
public sealed class ChunkPackTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-chunks-");
    private readonly ManualResetEventSlim _isWriting = new();
    private readonly ManualResetEventSlim _mayWrite = new(true);
    private ChunkFiles _disk;
    private long _metadataBytes;
    private int _lastSeed;

    public ChunkPackTests() => _disk = Open();

    private string PackDirectory => Path.Combine(_directory.FullName, "packs");

    private string[] Packs => [.. Directory.GetFiles(PackDirectory, "*-*")];

    public void Dispose()
    {
        _disk.Dispose();
        _isWriting.Dispose();
        _mayWrite.Dispose();
        _directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData("15")]
    [InlineData("packs")]
    public async Task A_deleted_directory_fails_the_probe_until_a_restart(string name)
    {
        Directory.Delete(Path.Combine(_directory.FullName, name));
        Assert.False(await _disk.ProbeAsync());

        Reopen();
        Assert.True(await _disk.ProbeAsync());
    }

    [Fact]
    public async Task After_a_failed_write_its_directory_must_take_a_probe()
    {
        var chunk = NewChunks(10).First(static each => IdOf(each).Low % 64 != 0);
        var place = new DirectoryInfo(Path.Combine(_directory.FullName, $"{IdOf(chunk).Low % 64:x2}"));
        List<DirectoryInfo> obstacles = [place.CreateSubdirectory("unfinished"), place.CreateSubdirectory("probe")];

        Assert.Equal(ChunkStatus.Failed, await _disk.KeepAsync(IdOf(chunk), chunk));
        Assert.False(await _disk.ProbeAsync());
        Assert.False(await _disk.ProbeAsync());

        obstacles.ForEach(static obstacle => obstacle.Delete());
        Assert.True(await _disk.ProbeAsync());
    }

    [Fact]
    public async Task Chunks_that_arrive_together_share_a_file_and_equal_ones_are_stored_once()
    {
        var chunks = NewChunks(5);
        await KeepTogetherAsync([.. chunks, chunks[0]]);
        Reopen();
        await KeepTogetherAsync(chunks);
        Assert.EndsWith("-5", Assert.Single(Packs), StringComparison.Ordinal);
        Assert.Equal(5 + 2, (await _disk.ListAsync()).Count);
        await AssertStoredAsync(chunks);
        Assert.Equal(ChunkStatus.Done, await _disk.KeepAsync(IdOf(chunks[1]), default));
    }

    [Fact]
    public async Task A_caller_can_wait_until_the_space_of_deleted_chunks_is_free()
    {
        var chunks = NewChunks(4);
        await KeepTogetherAsync(chunks);
        for (var deleted = 1; deleted <= 2; deleted++)
        {
            await _disk.DeleteAsync(IdOf(chunks[deleted - 1]));
            await _disk.FreeDeletedSpaceAsync().WaitAsync(Deadline);
            Assert.EndsWith($"-{chunks.Length - deleted}", Assert.Single(Packs), StringComparison.Ordinal);
        }
        await AssertStoredAsync(chunks[2..]);
    }

    [Theory]
    [InlineData(300, 100, 3)]
    [InlineData(16, ChunkPack.ChunkBytesMax, 2)]
    [InlineData(3, ChunkPack.ChunkBytesMax + 1, 0)]
    [Checklist("30")]
    public async Task Packs_keep_their_limits(int count, int length, int packs)
    {
        var chunks = NewChunks(count, length);
        await KeepTogetherAsync(chunks);
        Reopen();
        Assert.Equal(packs, Packs.Length);
        await AssertStoredAsync(chunks);
    }

    /// <summary>The first read bypasses the page cache, and the second one uses it.</summary>
    [Theory]
    [InlineData(ChunkPack.ChunkBytesMax + 1)]
    [InlineData((1 << 20) - sizeof(uint))]
    [InlineData(ChunkId.ContentBytesMax)]
    [Checklist("11")]
    public async Task A_long_chunk_has_an_exact_file_whose_damage_each_read_finds(int length)
    {
        var chunk = NewChunks(1, length)[0];
        var path = Path.Combine(_directory.FullName, $"{IdOf(chunk).Low % 64:x2}", IdOf(chunk).ToString());
        Assert.Equal(ChunkStatus.Missing, await _disk.FindAsync(IdOf(chunk)));
        Assert.Equal(ChunkStatus.Done, await _disk.KeepAsync(IdOf(chunk), chunk));
        Assert.Equal(ChunkStatus.Done, await _disk.FindAsync(IdOf(chunk)));
        var stored = await File.ReadAllBytesAsync(path);
        Assert.Equal(length + sizeof(uint), stored.Length);
        await AssertStoredAsync([chunk, chunk]);

        stored[length / 2] ^= 1;
        await File.WriteAllBytesAsync(path, stored);
        Reopen();
        Assert.Null(await _disk.ReadAsync(IdOf(chunk)));
        Assert.Null(await _disk.ReadAsync(IdOf(chunk)));
    }

    /// <summary>Otherwise a copy of an unreadable object would succeed, and could replace a good one.</summary>
    [Theory]
    [InlineData(5000)]
    [InlineData(ChunkPack.ChunkBytesMax + 1)]
    [Checklist("11")]
    public async Task After_a_read_has_found_damage_only_intact_chunks_can_be_shared(int length)
    {
        var chunks = NewChunks(3, length);
        await KeepTogetherAsync(chunks);
        foreach (var file in _directory.GetFiles("*", SearchOption.AllDirectories))
        {
            var stored = await File.ReadAllBytesAsync(file.FullName);
            foreach (var start in chunks[..2].Select(chunk => stored.AsSpan().IndexOf(chunk)).Where(at => at >= 0))
            {
                stored[start] ^= 1;
            }
            await File.WriteAllBytesAsync(file.FullName, stored);
        }

        Assert.Null(await _disk.ReadAsync(IdOf(chunks[0])));
        Assert.Equal(
            [ChunkStatus.Missing, ChunkStatus.Missing, ChunkStatus.Done],
            await Task.WhenAll(chunks.Select(chunk => _disk.FindAsync(IdOf(chunk)))));
    }

    [Fact]
    public async Task A_directory_that_cannot_be_listed_does_not_count_as_empty()
    {
        await _disk.ListAsync();
        Assert.True(_disk.WasListingComplete);
        Directory.Delete(Path.Combine(_directory.FullName, "07"));
        await _disk.ListAsync();
        Assert.False(_disk.WasListingComplete);
    }

    [Fact]
    public async Task A_full_disk_refuses_packs_but_still_frees_their_space()
    {
        var chunks = NewChunks(3);
        await KeepTogetherAsync(chunks);
        _metadataBytes = long.MaxValue / 8;
        await KeepTogetherAsync(NewChunks(3), ChunkStatus.NoSpace);
        await _disk.DeleteAsync(IdOf(chunks[0]));
        await WaitAsync(() => Packs is [var pack] && pack.EndsWith("-2", StringComparison.Ordinal));
        Assert.Equal(-1, (await File.ReadAllBytesAsync(Packs[0])).AsSpan().IndexOf(chunks[0]));
        await AssertStoredAsync(chunks[1..]);
        await Task.WhenAll(chunks.Select(chunk => _disk.DeleteAsync(IdOf(chunk))));
        await WaitAsync(() => Packs.Length == 0);
    }

    [Fact]
    [Checklist("10")]
    public async Task A_failed_write_is_not_acknowledged()
    {
        var chunks = NewChunks(3);
        Directory.CreateDirectory(Path.Combine(PackDirectory, ChunkFile.Unfinished));
        await KeepTogetherAsync(chunks, ChunkStatus.Failed);
        Assert.Equal(ChunkStatus.Missing, await _disk.KeepAsync(IdOf(chunks[0]), default));
    }

    [Fact]
    public async Task A_crash_during_a_rewrite_leaves_each_chunk_once()
    {
        var chunks = NewChunks(3);
        await KeepTogetherAsync(chunks);
        var (old, bytes) = (Packs[0], await File.ReadAllBytesAsync(Packs[0]));
        await _disk.DeleteAsync(IdOf(chunks[0]));
        await WaitAsync(() => !File.Exists(old));
        await File.WriteAllBytesAsync(old, bytes);
        Reopen();
        await WaitAsync(() => Packs.Sum(static path => ChunkPack.Parse(Path.GetFileName(path))!.Count) == 3
            && Packs.Count(path => path == old || path.EndsWith("-1", StringComparison.Ordinal)) == 1);
        await AssertStoredAsync(chunks);
    }

    [Fact]
    [Checklist("11")]
    public async Task One_damaged_byte_costs_one_chunk_and_a_cut_only_those_behind_it()
    {
        var chunks = NewChunks(3, 8);
        await KeepTogetherAsync(chunks);
        _disk.Dispose();
        var (path, intact) = (Packs[0], await File.ReadAllBytesAsync(Packs[0]));
        for (var at = 0; at < intact.Length; at++)
        {
            await File.WriteAllBytesAsync(path, [.. intact[..at], (byte)~intact[at], .. intact[(at + 1)..]]);
            Assert.Equal(2, CountReadable());
            await File.WriteAllBytesAsync(path, intact[..at]);
            Assert.Equal(Math.Max(0, 3 - ((intact.Length - at + 7) / 8)), CountReadable());
        }
        _disk = Open();

        int CountReadable()
        {
            var packs = new ChunkPacks(new LocalFileSystem(), PackDirectory, NullLogger.Instance);
            packs.Load();
            return chunks.Count(chunk =>
            {
                var read = packs.Read(IdOf(chunk));
                Assert.Equal(chunk, read?.ToArray() ?? chunk);
                return read is not null;
            });
        }
    }

    [Fact]
    [Checklist("11")]
    public async Task A_damaged_chunk_is_not_confirmed_even_after_a_rewrite_and_a_good_copy_replaces_it()
    {
        var chunks = NewChunks(3);
        await KeepTogetherAsync(chunks);
        var (old, bytes) = (Packs[0], await File.ReadAllBytesAsync(Packs[0]));
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(old, bytes);
        await _disk.DeleteAsync(IdOf(chunks[0]));
        await WaitAsync(() => !File.Exists(old));
        Assert.Equal(ChunkStatus.Missing, await _disk.KeepAsync(IdOf(chunks[2]), default));
        await KeepTogetherAsync(chunks);
        Reopen();
        await AssertStoredAsync(chunks);
    }

    [Fact]
    public async Task A_pack_that_could_not_be_read_at_the_start_is_read_by_the_next_listing()
    {
        var chunks = NewChunks(2);
        await KeepTogetherAsync(chunks);
        using (File.OpenHandle(Packs[0], share: FileShare.None))
        {
            Reopen();
            Assert.Null(await _disk.ReadAsync(IdOf(chunks[0])));
        }
        Assert.Contains(IdOf(chunks[0]), await _disk.ListAsync());
        await AssertStoredAsync(chunks);
    }

    /// <summary>The node stops before the pack with the deleted copy is written again.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [Checklist("11")]
    public async Task A_deleted_damaged_copy_does_not_displace_a_later_good_one(int loadedLast)
    {
        _disk.Dispose();
        var chunks = NewChunks(3).Select(
            static each => new PackedChunk(IdOf(each), each, ChunkFile.ChecksumOf(IdOf(each), each))).ToArray();
        var packs = new ChunkPacks(new LocalFileSystem(), PackDirectory, NullLogger.Instance);
        packs.Add([chunks[0] with { Content = new byte[chunks[0].Content.Length] }, chunks[1]]);
        packs.Remove(chunks[0].Id);
        packs.Add([chunks[0], chunks[2]]);

        packs = new ChunkPacks(new LocalFileSystem(), PackDirectory, NullLogger.Instance);
        using (File.OpenHandle(Packs.Order().ElementAt(loadedLast), share: FileShare.None))
        {
            packs.Load();
        }
        packs.List();
        packs.TakeOutdated().ForEach(packs.Rewrite);
        Assert.Equal(3, Packs.Sum(static path => ChunkPack.Parse(Path.GetFileName(path))!.Count));
        _disk = Open();
        await AssertStoredAsync([.. chunks.Select(static chunk => chunk.Content.ToArray())]);
    }

    /// <summary>A pass copies only the chunks that are not listed.</summary>
    [Fact]
    public async Task The_chunks_of_a_lost_pack_are_not_listed()
    {
        var (lost, kept) = (NewChunks(2), NewChunks(2));
        await KeepTogetherAsync(lost);
        await KeepTogetherAsync(kept);
        File.Delete(Packs.Min()!);
        Assert.Equal(kept.Select(IdOf), lost.Concat(kept).Select(IdOf).Intersect(await _disk.ListAsync()));
    }

    [Fact]
    public async Task No_deletion_removes_a_later_write_and_reads_succeed_during_rewrites()
    {
        var (random, chunks) = (new Random(1), NewChunks(60));
        HashSet<byte[]> kept = [];
        for (var round = 0; round < 3; round++)
        {
            List<Task<ChunkStatus>> calls = [];
            foreach (var chunk in random.GetItems(chunks, 400))
            {
                var keeps = random.Next(3) > 0;
                _ = keeps ? kept.Add(chunk) : kept.Remove(chunk);
                calls.Add(keeps ? _disk.KeepAsync(IdOf(chunk), chunk) : _disk.DeleteAsync(IdOf(chunk)));
            }
            Assert.All(await Task.WhenAll(calls), static status => Assert.Equal(ChunkStatus.Done, status));
            var last = NewChunks(2);
            await KeepTogetherAsync(last);
            var pack = Packs.Single(path => Has(path, last[0])); // A rewrite can have made a newer one.
            await _disk.DeleteAsync(IdOf(last[0]));
            using var deadline = new CancellationTokenSource(Deadline);
            while (File.Exists(pack))
            {
                await AssertStoredAsync([.. kept, last[1]]).WaitAsync(deadline.Token);
            }
            Reopen();
            await AssertStoredAsync([.. kept]);
        }
    }

    private static ChunkId IdOf(byte[] chunk) => ChunkId.Of(chunk);

    private static bool Has(string pack, byte[] chunk)
    {
        try
        {
            return File.ReadAllBytes(pack).AsSpan().IndexOf(chunk) >= 0;
        }
        catch (FileNotFoundException)
        {
            return false; // A rewrite has replaced it.
        }
    }

    private static async Task WaitAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (!condition())
        {
            await Task.Delay(20, deadline.Token);
        }
    }

    private ChunkFiles Open() => new(new LocalMachine(), _directory.FullName, () =>
    {
        _isWriting.Set();
        _mayWrite.Wait();
        return _metadataBytes;
    }, NullLogger.Instance, static (_, e) => throw e, writesPacks: true);

    private void Reopen()
    {
        _disk.Dispose();
        _disk = Open();
    }

    private byte[][] NewChunks(int count, int length = 5000) => [.. Enumerable.Range(0, count).Select(_ =>
    {
        var chunk = new byte[length];
        new Random(++_lastSeed).NextBytes(chunk);
        return chunk;
    })];

    /// <summary>Stores the chunks while the write of another one is held up.</summary>
    private async Task KeepTogetherAsync(byte[][] chunks, ChunkStatus expected = ChunkStatus.Done)
    {
        _mayWrite.Reset();
        _isWriting.Reset();
        var first = NewChunks(1)[0];
        var before = _disk.KeepAsync(IdOf(first), first);
        Assert.True(_isWriting.Wait(Deadline));
        var calls = Task.WhenAll(chunks.Select(chunk => _disk.KeepAsync(IdOf(chunk), chunk)));
        var isOnPool = calls.ContinueWith(
            static _ => Thread.CurrentThread.IsThreadPoolThread, default, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        _mayWrite.Set();
        await before;
        Assert.True(await isOnPool, "A caller that blocks would stop the writer.");
        Assert.All(await calls, status => Assert.Equal(expected, status));
    }

    private async Task AssertStoredAsync(byte[][] chunks)
    {
        foreach (var chunk in chunks)
        {
            Assert.Equal(chunk, (await _disk.ReadAsync(IdOf(chunk)))?.ToArray());
        }
    }
}
