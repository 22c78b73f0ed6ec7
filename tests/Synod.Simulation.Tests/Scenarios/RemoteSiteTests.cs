using Synod.Engine.Lifecycle;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>All lines to a remote site are equally narrow, so no other leader would reach it better.</summary>
[Trait("Category", "Slow")]
public sealed class RemoteSiteTests
{
    [Fact]
    public void One_burst_to_a_distant_follower_moves_no_leader() => Run(async cluster =>
    {
        var remote = await MoveAwayAsync(cluster, members: 1, mbit: 3, roundTrip: 80, isShared: false);
        var elections = cluster.Elections;

        for (var write = 0; write < 6; write++)
        {
            _ = PlainWrites.WriteAsync(
                cluster.Leader.Process!.Find(StoreName.Keys)!, $"long{write}", new byte[1_000_000]);
        }
        var answered = await cluster.LoadAsync(() => remote, StoreName.Keys, 100, seconds: 40);

        Assert.True(
            cluster.Elections == elections && answered > 0.9,
            $"{cluster.Elections - elections} elections, and the follower has answered {answered:P0} of its writes");
    });

    [Theory]
    [InlineData(3, 40, false)]
    [InlineData(2, 200, true)]
    public void Distance_makes_no_narrow_line_wide(int mbit, int roundTrip, bool isShared) => Run(async cluster =>
    {
        var remote = await MoveAwayAsync(cluster, members: 1, mbit, roundTrip, isShared);

        await AssertLeaderStaysAsync(cluster, remote, mbit);
    });

    [Fact]
    public void A_wide_line_within_the_remote_site_moves_no_leader() => Run(
        async cluster =>
        {
            var remote = await MoveAwayAsync(cluster, members: 2, mbit: 2, roundTrip: 2, isShared: false);

            await AssertLeaderStaysAsync(cluster, remote, mbit: 2);
        },
        members: 5);

    /// <summary>The long writes exceed the line by 40 percent. The short ones wait on the remote member.</summary>
    private static async Task AssertLeaderStaysAsync(LedCluster cluster, NodeMachine remote, int mbit)
    {
        var (leader, elections) = (cluster.Leader, cluster.Elections);

        await Task.WhenAll(
            cluster.LoadAsync(() => leader, StoreName.Keys, mbit * 35_000, seconds: 35),
            cluster.LoadAsync(() => remote, StoreName.Keys, 100, seconds: 35));

        Assert.Equal(0, cluster.Elections - elections);
    }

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
