using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes and a careless operator.</summary>
public sealed class NodeWorldTests(ITestOutputHelper output)
{
    private const int SeedsPerBugMax = 13; // One for each first mistake.

    /// <summary>These few seeds miss some situations, so only the whole batch below checks them.</summary>
    [Fact]
    public void Ten_seeds_of_whole_nodes_show_nothing_wrong() =>
        TestSeeds.RunBatch(NodeWorlds.WholeNodes, output, new SeedRange(1, 10));

    [Fact]
    [Trait("Category", "Slow")]
    public void Whole_nodes_show_nothing_wrong() => TestSeeds.RunBatch(NodeWorlds.WholeNodes, output);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(53)]
    [InlineData(90)]
    [InlineData(127)]
    [InlineData(164)]
    public void Further_seeds_of_whole_nodes_show_nothing_wrong(ulong first) =>
        TestSeeds.RunBatch(NodeWorlds.WholeNodes, output, new SeedRange(first, 37));

    /// <summary>In this seed, the only member crashes again and again before its wait for a call has ended.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void An_only_member_grows_after_many_interrupted_starts() =>
        TestSeeds.RunBatch(NodeWorlds.WholeNodes, output, new SeedRange(800805696476, 1));

    [Fact]
    [Trait("Category", "Slow")]
    public void Instances_that_come_and_go_show_nothing_wrong() => TestSeeds.RunBatch(NodeWorlds.Discovery, output);

    [Fact]
    [Trait("Category", "System")]
    public void One_failed_proof_of_a_new_instance_does_not_leave_two_voters() =>
        Assert.Empty(NodeWorlds.RunDiscovery(new SeedRun(246032012670)).Violations);

    [Fact]
    [Trait("Category", "Long")]
    public void A_slow_life_with_files_of_values_shows_nothing_wrong() =>
        Nodes_with_files_of_values_show_nothing_wrong(21);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(16)]
    [InlineData(26)]
    public void Nodes_with_files_of_values_show_nothing_wrong(ulong seed)
    {
        var world = new NodeWorld(seed).Run();
        Assert.Empty(world.Violations);
        Assert.Contains(world.Machines, static each => each.IsOn && each.Disk[StoreName.Keys].Names.Any(
            static name => name.StartsWith("values-", StringComparison.Ordinal)));
    }

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(NodeBug.StrangersVote), "one cluster", 3)]
    [InlineData(nameof(NodeBug.OnlyKeysStop), "stopped", 2)]
    [InlineData(nameof(NodeBug.ReadyWithoutVote), "")]
    [InlineData(nameof(NodeBug.NoVerification), "soundness", 6)]
    [InlineData(nameof(NodeBug.NoProgressReports), "")]
    public void A_planted_bug_between_the_stores_is_found(string name, string rule, int likelySeed = 1)
    {
        var (seed, world) = TestSeeds.WithFirst(likelySeed, SeedsPerBugMax)
            .Select(seed => (seed, world: new NodeWorld((ulong)seed, Enum.Parse<NodeBug>(name)).Run()))
            .FirstOrDefault(run => run.world.Violations.Any(found => found.StartsWith(rule, StringComparison.Ordinal)));

        Assert.True(seed > 0, $"{name} was not found within {SeedsPerBugMax} seeds");
        output.WriteLine($"{name}: seed {seed} ({world.Operator.Plan}): {world.Violations[0]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_seed_gives_the_same_run_twice() =>
        Assert.Equal(new NodeWorld(4).Run().Scheduler.TraceHash, new NodeWorld(4).Run().Scheduler.TraceHash);
}
