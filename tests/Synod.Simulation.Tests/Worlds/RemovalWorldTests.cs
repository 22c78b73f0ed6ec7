using Synod.Simulator.Catalog;
using Synod.Simulator.Removals;

namespace Synod.Simulation.Tests;

[Trait("Category", "Slow")]
public sealed class RemovalWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void A_follower_shows_its_removal_of_many_keys_although_the_leader_dies() =>
        TestSeeds.RunBatch(ApiWorlds.Removals, output);

    [Fact]
    public void A_returning_member_applies_a_revocation_and_then_the_removal_of_a_range() =>
        Assert.Empty(new RemovalWorld(48346837294).Run());

    [Fact]
    public void The_readers_find_a_dropped_removal() => Assert.Contains(
        new RemovalWorld(1) { DropsRemovals = true }.Run(),
        static violation => violation.Contains("keys after their removal", StringComparison.Ordinal));
}
