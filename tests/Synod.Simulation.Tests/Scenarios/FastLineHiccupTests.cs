using Synod.Engine.Lifecycle;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Short delays keep no overloaded leader for much more than two minutes.</summary>
[Trait("Category", "Long")]
public sealed class FastLineHiccupTests
{
    /// <summary>TCP delivers the bytes behind a lost packet at once, so a line of 180 Mbit/s can look fast.</summary>
    [Theory]
    [InlineData(0, 25)]
    [InlineData(210, 140)]
    public void A_leader_steps_aside_although_bytes_pile_up(int stall, int secondsMax) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var links = cluster.Members.Where(member => member != leader)
            .Select(member => cluster.World.Network[leader.Index, member.Index]).ToList();
        cluster.Narrow(mbit: 180, leader);

        await AssertHandoverAsync(cluster, clients: 6, secondsMax, async second =>
        {
            if (second % 3 == 2 && stall > 0)
            {
                await DelayAsync(cluster, links, stall, seconds: 0.03);
            }
        });
    });

    [Fact]
    public void An_overloaded_leader_steps_aside_despite_a_hiccup_elsewhere() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var links = cluster.World.Network.All()
            .Where(link => link.From != leader.Index && link.To != leader.Index)
            .Select(static link => link.Conditions).ToList();
        cluster.Narrow(mbit: 240, leader);

        await AssertHandoverAsync(cluster, clients: 8, secondsMax: 140, async second =>
        {
            if (second == 89)
            {
                await DelayAsync(cluster, links, milliseconds: 250, seconds: 4);
            }
        });
    });

    private static async Task DelayAsync(
        LedCluster cluster, List<LinkConditions> links, int milliseconds, double seconds)
    {
        links.ForEach(link => link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(milliseconds));
        await cluster.PassAsync(seconds);
        links.ForEach(static link => link.MakePerfect());
    }

    /// <summary>Each client writes 40 Mbit/s. A further one writes a short value each second.</summary>
    private static async Task AssertHandoverAsync(
        LedCluster cluster, int clients, int secondsMax, Func<int, Task> upset)
    {
        var (leader, elections) = (cluster.Leader, cluster.Elections);
        var follower = cluster.OtherThan(leader);
        List<Task<bool>> writes = [];
        var late = 0;
        while (writes.Count < secondsMax && cluster.Elections == elections)
        {
            _ = upset(writes.Count);
            writes.Add(PlainWrites.WriteAsync(follower.Process!.Find(StoreName.Keys)!, "short", new byte[100]));
            await Task.WhenAll(Enumerable.Range(0, clients)
                .Select(_ => cluster.LoadAsync(() => leader, StoreName.Keys, 1_000_000, seconds: 1)));
            late += writes.Count >= 3 && writes[^3] is not { IsCompleted: true, Result: true } ? 1 : 0;
        }
        Assert.True(
            cluster.Elections > elections, $"No handover; {late} of {writes.Count} short writes have waited for 3 s");
    }
}
