using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>The heartbeats of one voter need more than three seconds. That concerns only Redis clients.</summary>
public sealed class LateVoterTests
{
    private const int LateMilliseconds = 1600;

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3, 0)]
    [InlineData(5, 400)]
    public void A_late_voter_moves_no_leader_while_no_write_waits(int members, int leaderMilliseconds) => Run(
        async cluster =>
        {
            Delay(cluster, cluster.Leader, leaderMilliseconds);
            await cluster.PassAsync(40);
            var elections = cluster.Elections;

            Delay(cluster, Follower(cluster), LateMilliseconds);
            await cluster.PassAsync(40);

            Assert.Equal(elections, cluster.Elections);
        },
        members: members);

    [Fact]
    public void Sentinel_does_not_name_a_late_voter() => Run(async cluster =>
    {
        var late = Follower(cluster);

        Delay(cluster, late, LateMilliseconds);
        await cluster.PassAsync(20);

        Assert.False(cluster.IsOffered(late));
    });

    /// <summary>Most commands still succeed, and no member can do better than another.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3)]
    [InlineData(5)]
    public void A_balancer_keeps_a_member_if_all_are_late(int members) => Run(
        async cluster =>
        {
            cluster.Members.ForEach(member => Delay(cluster, member, LateMilliseconds));
            await cluster.PassAsync(20);

            for (var look = 0; look < 60; look++)
            {
                Assert.Contains(cluster.Members, static member => RelayOf(member).TakesClients);
                await cluster.PassAsync(0.5);
            }
        },
        members: members);

    private static NodeMachine Follower(LedCluster cluster) => cluster.Members.Except(cluster.Leaders).First();

    private static void Delay(LedCluster cluster, NodeMachine member, int milliseconds)
    {
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            if (from == member.Index || to == member.Index)
            {
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(milliseconds);
            }
        }
    }
}
