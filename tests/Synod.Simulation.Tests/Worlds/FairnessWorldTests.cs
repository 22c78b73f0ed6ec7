using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class FairnessWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Each_request_on_a_contended_key_ends_in_time_and_a_holder_keeps_its_lock() =>
        TestSeeds.RunBatch(ApiWorlds.Fairness, output);
}
