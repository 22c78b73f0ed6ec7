using Synod.Engine.Lifecycle;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>All lines to a remote site are equally narrow, so the cluster tries other leaders in vain.</summary>
[Trait("Category", "Slow")]
public sealed class RemoteSiteTests
{
    [Fact]
    public void A_distant_follower_serves_again_after_a_burst() => Run(async cluster =>
    {
        var remote = await MoveAwayAsync(cluster, members: 1, mbit: 3, roundTrip: 80, isShared: false);
        var elections = cluster.Elections;

        for (var write = 0; write < 6; write++)
        {
            _ = PlainWrites.WriteAsync(
                cluster.Leader.Process!.Find(StoreName.Keys)!, $"long{write}", new byte[1_000_000]);
        }
        await cluster.LoadAsync(() => remote, StoreName.Keys, 100, seconds: 45);

        Assert.InRange(await cluster.LoadAsync(() => remote, StoreName.Keys, 100, seconds: 10), 0.9, 1);
        Assert.InRange(cluster.Elections - elections, 0, 2);
    });

    /// <summary>The long writes exceed the line by 40 percent. The short ones wait on the remote member.</summary>
    [Theory]
    [InlineData(3, 3, 40, false)]
    [InlineData(3, 2, 200, true)]
    [InlineData(5, 2, 2, false)]
    public void The_near_members_keep_leading_and_serving(int members, int mbit, int roundTrip, bool isShared) => Run(
        async cluster =>
        {
            var remote = await MoveAwayAsync(cluster, members / 2, mbit, roundTrip, isShared);
            var near = cluster.Leader;
            var elections = cluster.Elections;

            var answered = await Task.WhenAll(
                cluster.LoadAsync(() => near, StoreName.Keys, mbit * 35_000, seconds: 35),
                cluster.LoadAsync(() => remote, StoreName.Keys, 100, seconds: 35));

            Assert.Equal(1, answered[0]);
            Assert.InRange(cluster.Elections - elections, 0, 2);
            Assert.NotEqual(remote, cluster.Leader);
        },
        members: members);

    /// <returns>The first of the followers that are now at the remote site.</returns>
    private static async Task<NodeMachine> MoveAwayAsync(
        LedCluster cluster, int members, int mbit, int roundTrip, bool isShared)
    {
        var site = cluster.Members.Where(member => member != cluster.Leader).TakeLast(members).ToList();
        var inbound = new Line();
        var outbound = new Line();
        foreach (var (from, to, link) in cluster.World.Network.All().Where(each => IsAt(each.From) != IsAt(each.To)))
        {
            if (isShared)
            {
                link.Line = IsAt(to) ? inbound : outbound;
            }
            link.Line.BytesPerSecond = mbit * 125_000;
            link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(roundTrip / 2);
            cluster.World.Network.Reset(from, to);
        }
        await cluster.PassAsync(8);
        return site[0];

        bool IsAt(int index) => site.Exists(member => member.Index == index);
    }
}
