using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A route can become longer while its connections stay. No heartbeat waits in a queue then.</summary>
public sealed class LongerRouteTests
{
    [Fact]
    public void Voters_do_not_all_leave_the_election_to_each_other() => Run(
        async cluster =>
        {
            foreach (var (_, _, link) in cluster.World.Network.All())
            {
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(150);
            }
            await cluster.PassAsync(30);
            var elections = cluster.Elections;

            cluster.Leader.Stop();
            await cluster.PassAsync(0.8);

            Assert.Equal(elections + 1, cluster.Elections);
        },
        members: 5);
}
