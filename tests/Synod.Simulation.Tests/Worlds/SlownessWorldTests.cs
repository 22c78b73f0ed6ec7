using Synod.Simulation.WholeNodes.Slowness;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes whose disks, actors and lanes are slow, and whose clocks are wrong.</summary>
[Trait("Category", "Slow")]
public sealed class SlownessWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void A_slow_leader_is_replaced_and_named_and_no_other_leader_changes() =>
        TestSeeds.RunBatch(SlownessWorlds.Slowness, output);

    /// <summary>A round of proofs reaches the leader of the tree, and not all of its followers.</summary>
    [Fact]
    public void A_long_command_keeps_the_leader_during_a_round_of_proofs()
    {
        var world = new SlownessWorld(768178654206);
        world.Run();
        Assert.Contains(Ailment.AllApplySlowly, world.Done);
        Assert.Empty(world.World.Violations);
    }
}
