using Synod.Simulator.Catalog;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes with transactions, relayed messages, metrics and logs.</summary>
[Trait("Category", "Slow")]
public sealed class ServiceWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Failing_disks_and_actors_cost_nothing_acknowledged() =>
        TestSeeds.RunBatch(NodeWorlds.Breakdowns, output);

    [Fact]
    public void A_file_with_unsynced_writes_can_lose_its_end() =>
        Assert.Empty(NodeWorlds.Breakdowns.Run(new SeedRun(355890016267)).Violations);

    [Fact]
    public void Transactions_and_messages_survive_a_careless_operator() =>
        TestSeeds.RunBatch(NodeWorlds.Services, output);

    /// <summary>Its recovery keeps half a transfer. Then the operator restores a backup from before that.</summary>
    [Fact]
    [Trait("Category", "System")]
    public void A_restore_returns_to_the_sum_from_the_time_of_its_backup()
    {
        var result = NodeWorlds.Services.Run(new SeedRun(778875606521));

        Assert.Empty(result.Violations);
        Assert.All(result.Situations, static situation => Assert.True(situation.Count > 0, situation.Name));
    }
}
