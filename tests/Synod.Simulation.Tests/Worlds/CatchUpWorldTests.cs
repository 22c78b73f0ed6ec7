using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Worlds with a lagging node whose peers freeze.</summary>
public sealed class CatchUpWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void A_lagging_node_asks_another_peer_when_the_first_one_freezes() =>
        TestSeeds.RunBatch(LogWorlds.CatchUp, output);
}
