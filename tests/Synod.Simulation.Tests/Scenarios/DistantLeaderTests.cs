using Synod.Engine.Lifecycle;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>The leader moves only if the writes of that follower wait, and only to a voter that reaches both.</summary>
public sealed class DistantLeaderTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3, 200)]
    [InlineData(3, 300)]
    [InlineData(5, 400)]
    public void A_follower_that_cannot_hear_the_leader_does_not_take_over(int members, int roundTrip) => Run(
        async cluster =>
        {
            await SpreadAsync(cluster, roundTrip);
            var leader = cluster.Leader;
            var follower = cluster.OtherThan(leader);
            var elections = cluster.Elections;
            int[] ends = [leader.Index, follower.Index];

            foreach (var (from, to, link) in cluster.World.Network.All())
            {
                link.IsCut = ends.Contains(from) && ends.Contains(to);
            }
            await cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 12);

            Assert.InRange(cluster.Elections - elections, 0, 1);
            Assert.NotEqual(follower, cluster.Leader);
        },
        members: members);

    /// <summary>The members connect again, so that they do not remember the quick lines.</summary>
    private static Task SpreadAsync(LedCluster cluster, int roundTrip)
    {
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(roundTrip / 2);
            cluster.World.Network.Reset(from, to);
        }
        return cluster.PassAsync(8);
    }
}
