using Synod.Simulator.Catalog;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes in which one link, lane, directory or actor fails.</summary>
[Trait("Category", "Slow")]
public sealed class PartialFaultWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void An_operator_can_take_the_cluster_at_its_word() =>
        TestSeeds.RunBatch(PartialFaultWorlds.PartialFaults, output);

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        var one = PartialFaultWorlds.PartialFaults.Run(new SeedRun(4));
        var other = PartialFaultWorlds.PartialFaults.Run(new SeedRun(4) { Trace = TextWriter.Null });

        Assert.Empty(one.Violations);
        Assert.Equal(one.TraceHash, other.TraceHash);
    }
}
