using Synod.Simulation.SingleDecree;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Single-decree Paxos on its durable stores.</summary>
public sealed class DecreeWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void One_value_is_chosen_and_no_promise_is_forgotten() => TestSeeds.RunBatch(LogWorlds.OneDecree, output);

    [Fact]
    [Trait("Category", "System")]
    public void A_planted_sync_that_does_nothing_is_found() => Assert.Contains(Enumerable.Range(1, 10), static seed =>
    {
        var world = new DecreeWorld((ulong)seed);
        world.Members[1].Medium.SyncsAreLies = true;
        return world.Run().Verdicts.All.Count > 0;
    });
}
