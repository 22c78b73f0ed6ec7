using Synod.Simulation.Objects;
using Synod.Simulation.Planted;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Worlds of object databases drawn from seeds.</summary>
public sealed class ObjectWorldTests(ITestOutputHelper output)
{
    public static TheoryData<string> BugNames => [.. ObjectBug.All.Select(bug => bug.Name)];

    [Fact]
    [Trait("Category", "Slow")]
    public void Objects_show_nothing_wrong_in_fifty_worlds() => TestSeeds.RunBatch(StoreWorlds.Zodb, output);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3)]
    [InlineData(60)]
    public void The_same_seed_gives_the_same_run_of_objects(ulong seed)
    {
        var (one, other) = (ObjectWorld.Run(seed), ObjectWorld.Run(seed));
        Assert.Equal(one.World.Scheduler.TraceHash, other.World.Scheduler.TraceHash);
        Assert.Equal(one.Ledger.Last, other.Ledger.Last);
    }

    /// <summary>Its database is ahead of its journal after a power failure, and the third member is cut off.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_restarted_leader_can_copy_its_state_for_the_only_other_voter() =>
        Assert.Empty(ObjectWorld.Run(863344047247).World.Violations);

    [Theory]
    [Trait("Category", "System")]
    [MemberData(nameof(BugNames))]
    public void A_planted_bug_of_objects_is_found(string name)
    {
        var bug = ObjectBug.All.Single(b => b.Name == name);
        var (seed, verdict) = bug.Hunt();
        output.WriteLine($"{name}: seed {seed}: {verdict}");
        Assert.True(seed > 0, $"\"{name}\" ({bug.What}) was not found within {bug.WithinSeeds} seeds");
    }
}
