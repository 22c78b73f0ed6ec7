using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes in which one link, lane, directory or actor fails.</summary>
[Trait("Category", "Slow")]
public sealed class PartialFaultWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void An_operator_can_take_the_cluster_at_its_word() =>
        TestSeeds.RunBatch(PartialFaultWorlds.PartialFaults, output);

    /// <summary>All lines slow down, and a leader's window still has room for half a megabyte.</summary>
    [Fact]
    public void A_line_that_has_slowed_down_does_not_look_blocked() =>
        Assert.Empty(PartialFaultWorlds.PartialFaults.Run(new SeedRun(327764431282)).Violations);

    [Fact]
    public void The_same_seed_gives_the_same_trace()
    {
        var one = PartialFaultWorlds.PartialFaults.Run(new SeedRun(4));
        var other = PartialFaultWorlds.PartialFaults.Run(new SeedRun(4) { Trace = TextWriter.Null });

        Assert.Empty(one.Violations);
        Assert.Equal(one.TraceHash, other.TraceHash);
    }
}
