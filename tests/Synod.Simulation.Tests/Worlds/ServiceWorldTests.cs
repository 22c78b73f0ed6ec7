using Synod.Simulator.Catalog;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>Whole nodes with transactions, relayed messages, metrics and logs.</summary>
public sealed class ServiceWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Failing_disks_and_actors_cost_nothing_acknowledged() =>
        TestSeeds.RunBatch(NodeWorlds.Breakdowns, output);

    [Fact]
    public void Transactions_and_messages_survive_a_careless_operator() =>
        TestSeeds.RunBatch(NodeWorlds.Services, output);
}
