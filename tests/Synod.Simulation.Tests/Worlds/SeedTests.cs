using Synod.Simulation.Worlds;
using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>
/// Worlds drawn from seeds: whatever happens to network, disks, processes and clocks, nothing wrong may be seen, and
/// after the faults a healed core must get on.
/// </summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    [Scenario("R6", "R9")]
    [Fact]
    public void Nothing_wrong_is_seen_in_random_worlds() => TestSeeds.RunBatch(LogWorlds.Log, output);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(33)] // An acceptance of a run of slots was counted below the floor.
    [InlineData(122)] // A refused node never answered.
    [InlineData(160)] // A read waited forever in the apply actor.
    // A question for old decrees was dropped, because an earlier one of the same node still waited for the disk.
    [InlineData(257)]
    [InlineData(1142)] // A fresh segment leaned on one whose opening was not synced.
    [InlineData(1511)]
    [InlineData(1692)]
    [InlineData(1969)] // Old decrees were served before their last record was durable: two decrees in one slot.
    public void Seeds_that_once_found_something_find_nothing_any_more(ulong seed) =>
        Assert.Empty(RandomWorld.Run(RandomWorld.AverageOptionsOf(seed)).Violations);

    [Theory]
    [InlineData(338002505747)] // The leader steps aside three seconds after the healing, which prolongs a lease.
    [InlineData(377921612071)] // A write fails after the healing, so its node restarts.
    public void Leases_are_judged_after_the_last_faulty_write(ulong seed) =>
        Assert.Empty(LogWorlds.Log.Run(new SeedRun(seed)).Violations);

    /// <summary>No file is old enough during the faults, so the next attempt would come after the healing.</summary>
    [Fact]
    public void No_file_rots_after_the_healing() =>
        Assert.Empty(WorldKinds.Named("locks").Run(new SeedRun(700116589101)).Violations);
}
