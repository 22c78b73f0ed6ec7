using Synod.Simulation.Blobs;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests.Worlds;

/// <summary>Chunks, registers and collection under all faults.</summary>
public sealed class BlobWorldTests(ITestOutputHelper output)
{
    private const int SeedsPerBugMax = 200;

    [Fact]
    [Trait("Category", "Slow")]
    public void Committed_chunks_stay_on_a_quorum_and_all_others_are_collected() =>
        TestSeeds.RunBatch(StoreWorlds.Chunks, output);

    [Fact]
    public void A_seed_repeats_its_world() => Assert.Equal(
        new BlobWorld(3).Run().Registers.Scheduler.TraceHash, new BlobWorld(3).Run().Registers.Scheduler.TraceHash);

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(BlobBug.CollectorIgnoresRunningUploads), 1)]
    [InlineData(nameof(BlobBug.DeletionsAreLate), 2)]
    [InlineData(nameof(BlobBug.MembersDoNotWaitForRepair), 6)]
    [InlineData(nameof(BlobBug.PutsLeaveTheDeletionMark), 10, "buckets")]
    public void A_planted_bug_is_found(string name, int likelySeed, string judge = "copies")
    {
        var bug = Enum.Parse<BlobBug>(name);
        var found = TestSeeds.WithFirst(likelySeed, SeedsPerBugMax).Select(seed => new BlobWorld((ulong)seed, bug))
            .Where(world => bug != BlobBug.MembersDoNotWaitForRepair || world.Registers.Options.Spares > 0)
            .Select(world => world.Run().Registers)
            .First(world => world.Violations.Any(line => line.StartsWith(judge, StringComparison.Ordinal)));
        output.WriteLine($"seed {found.Options.Seed}: {found.Violations[0]}");
        // The first test runs the low seeds without the bug.
        Assert.True(StoreWorlds.Chunks.Batch.All.Contains(found.Options.Seed)
            || new BlobWorld(found.Options.Seed).Run().Registers.Violations is []);
    }
}
