using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>An operator may stop a drained member at any time, so it leads only if no other voter can.</summary>
[Trait("Category", "Slow")]
public sealed class DrainedSuccessorTests
{
    [Fact]
    public void A_narrow_line_to_one_follower_makes_an_undrained_member_the_leader() => Run(async cluster =>
    {
        var (leader, follower, drained) = await DrainAndNarrowAsync(cluster, 250_000);

        var secondsLed = 0;
        for (var second = 0; second < 40; second++)
        {
            await Task.WhenAll(
                cluster.LoadAsync(() => leader, StoreName.Keys, 70_000, seconds: 1),
                cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 1));
            secondsLed += cluster.Leaders.Contains(drained) ? 1 : 0;
        }

        Assert.Equal(0, secondsLed);
        Assert.NotEqual(leader, cluster.Leader);
    }, members: 5);

    /// <summary>If the follower takes over, the long writes must pass the narrow line on their way to it.</summary>
    [Fact]
    public void A_drained_member_leads_if_only_it_reaches_both_ends_of_a_narrow_line() => Run(async cluster =>
    {
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(1);
            cluster.World.Network.Reset(from, to);
        }
        await cluster.PassAsync(10);
        var (leader, follower, _) = await DrainAndNarrowAsync(cluster, 16_000);

        var answered = await Task.WhenAll(
            cluster.LoadAsync(() => leader, StoreName.Keys, 8_000, seconds: 300),
            cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 300));

        Assert.True(answered[0] > 0.8, $"the first leader has answered {answered[0]:P0} of its writes");
        Assert.True(answered[1] > 0.8, $"the follower has answered {answered[1]:P0} of its writes");
    });

    /// <summary>The narrow line is idle while the drained member leads, so the former leader looks sound.</summary>
    [Fact]
    public void A_drained_member_and_the_leader_that_it_has_relieved_do_not_keep_taking_turns() => Run(async cluster =>
    {
        var (leader, follower, _) = await DrainAndNarrowAsync(cluster, 250_000);
        await LoadAsync();
        var elections = cluster.Elections;

        await LoadAsync();

        Assert.InRange(cluster.Elections - elections, 0, 4);

        Task LoadAsync() => Task.WhenAll(
            cluster.LoadAsync(() => leader, StoreName.Keys, 70_000, seconds: 300),
            cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 300));
    });

    /// <summary>The operator repeats the drain right before the stop. The line is wide again, and idle.</summary>
    [Fact]
    public void A_drained_member_that_has_relieved_leaders_can_be_drained_again() => Run(async cluster =>
    {
        var (leader, follower, drained) = await DrainAndNarrowAsync(cluster, 250_000);
        for (var second = 0; second < 120 || (second < 300 && !cluster.Leaders.Contains(drained)); second++)
        {
            await Task.WhenAll(
                cluster.LoadAsync(() => leader, StoreName.Keys, 70_000, seconds: 1),
                cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 1));
        }
        Assert.Contains(drained, cluster.Leaders);
        cluster.Narrow(mbit: 0);
        await cluster.PassAsync(10);

        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(drained));
    });

    /// <summary>Narrows the line from the leader to one follower, after it has drained a third member.</summary>
    private static async Task<(NodeMachine Leader, NodeMachine Follower, NodeMachine Drained)> DrainAndNarrowAsync(
        LedCluster cluster, int bytesPerSecond)
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        var drained = cluster.Members.First(member => member != leader && member != follower);
        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(drained));
        cluster.World.Network[leader.Index, follower.Index].Line.BytesPerSecond = bytesPerSecond;
        return (leader, follower, drained);
    }
}
