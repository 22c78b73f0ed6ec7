using Synod.Blobs.Chunks;
using Synod.Simulation.WholeNodes.Shares;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>The life of a cluster that places its chunks.</summary>
public sealed class PlacedLifeTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "System")]
    public void No_move_of_three_to_eight_members_costs_a_copy_or_a_request() =>
        TestSeeds.RunBatch(LifeWorlds.ThreeCopies, output);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(12)]
    [InlineData(30)]
    public void Large_clusters_keep_their_copies_too(int members) =>
        Assert.Empty(LifeWorlds.RunPlaced(new SeedRun(1), members).Violations);

    /// <summary>The link to the dead uploader stays open, and no other member has a chunk that it has listed.</summary>
    [Fact]
    [Trait("Category", "System")]
    public void The_content_settles_beside_the_upload_of_a_member_that_has_lost_its_power() =>
        Assert.Empty(LifeWorlds.RunPlaced(new SeedRun(195025658029), 4).Violations);

    /// <summary>The removal of a voter begins just after that voter has lost its disk.</summary>
    [Fact]
    [Trait("Category", "System")]
    public void The_operator_takes_no_second_disk_before_the_status_can_know_of_the_first() =>
        Assert.Empty(LifeWorlds.RunPlaced(new SeedRun(72280261628), 5).Violations);

    [Fact]
    [Trait("Category", "System")]
    public void A_request_that_outlasts_an_episode_with_accidents_may_fail() =>
        Assert.Empty(LifeWorlds.RunPlaced(new SeedRun(801368450011), 4).Violations);

    /// <summary>Two members still count on four copies when an upload gets the table with three.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public void A_switch_to_three_copies_waits_for_every_status() =>
        Assert.Empty(LifeWorlds.RunPlaced(new SeedRun(822079726228), 7).Violations);

    [Fact]
    [Trait("Category", "System")]
    public void The_judge_finds_a_member_that_confirms_chunks_which_it_lacks()
    {
        var life = new PlacedLife(seed: 5, size: 8);
        var watch = life.World.TuneObjects;
        life.World.TuneObjects = (machine, given) =>
            watch(machine, given) is var watched ? watched with { Disk = new LyingDisk(watched.Disk) } : given;

        Assert.StartsWith("status", life.Run().World.Violations[0], StringComparison.Ordinal);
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
