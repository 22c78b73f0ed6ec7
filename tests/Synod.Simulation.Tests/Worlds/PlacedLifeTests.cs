using System.Collections.Concurrent;
using Synod.Blobs.Chunks;
using Synod.Simulation.WholeNodes.Shares;

namespace Synod.Simulation.Tests;

/// <summary>The life of a cluster that places its chunks. The variables of <see cref="SeedTests"/> apply.</summary>
public sealed class PlacedLifeTests
{
    [Fact]
    public void No_move_of_three_to_eight_members_costs_a_copy_or_a_request() =>
        Live(SeedRange.FromEnvironment(1, firstByDefault: 2), static seed => 3 + (int)(seed % 6));

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(12)]
    [InlineData(30)]
    public void Large_clusters_keep_their_copies_too(int members) =>
        Live(SeedRange.FromEnvironment(1) with { Count = 1 }, _ => members);

    [Fact]
    public void The_judge_finds_a_member_that_confirms_chunks_which_it_lacks()
    {
        var life = new PlacedLife(seed: 5, size: 8);
        var watch = life.World.TuneObjects;
        life.World.TuneObjects = (machine, given) =>
            watch(machine, given) is var watched ? watched with { Disk = new LyingDisk(watched.Disk) } : given;

        Assert.StartsWith("copies", life.Run().World.Violations[0], StringComparison.Ordinal);
    }

    private static void Live(SeedRange seeds, Func<ulong, int> sizeOf)
    {
        var bad = new ConcurrentBag<string>();
        seeds.ForEach((seed, _) =>
        {
            if (new PlacedLife(seed, sizeOf(seed)).Run() is { World.Violations: [var first, ..] } life)
            {
                bad.Add($"SYNOD_SEED={seed} ({life.Plan}): {first}");
            }
        });
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
    }

    private sealed class LyingDisk(IChunkDisk disk) : IChunkDisk
    {
        public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => disk.ReadAsync(id);

        public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content) =>
            content.IsEmpty ? Task.FromResult(ChunkStatus.Done) : disk.KeepAsync(id, content);

        public Task<ChunkStatus> DeleteAsync(ChunkId id) => disk.DeleteAsync(id);

        public Task<IReadOnlyList<ChunkId>> ListAsync() => disk.ListAsync();
    }
}
