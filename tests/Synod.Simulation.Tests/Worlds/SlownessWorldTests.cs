using Synod.Simulator.Catalog;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes whose disks, actors and lanes are slow, and whose clocks are wrong.</summary>
[Trait("Category", "Slow")]
public sealed class SlownessWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void A_slow_leader_is_replaced_and_named_and_no_other_leader_changes() =>
        TestSeeds.RunBatch(SlownessWorlds.Slowness, output);
}
