using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A route can become longer while its connections stay. No heartbeat waits in a queue then.</summary>
public sealed class LongerRouteTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(6UL)]
    public void Voters_do_not_all_leave_the_election_to_each_other(ulong seed) => Run(
        async cluster =>
        {
            foreach (var (_, _, link) in cluster.World.Network.All())
            {
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(150);
            }
            await cluster.PassAsync(30);
            var elections = cluster.Elections;

            // After a loss of power, the others would first wait an election timeout for its heartbeats.
            cluster.Leader.Stop(losesPower: false);
            await cluster.PassAsync(0.8);

            Assert.Equal(elections + 1, cluster.Elections);
        },
        members: 5, seed: seed);
}
