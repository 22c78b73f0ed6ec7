using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A leader with fast lines gets more time, but they hide neither a fault nor a better voter.</summary>
[Trait("Category", "Slow")]
public sealed class FastLineTests
{
    [Fact]
    public void The_status_shows_within_seven_seconds_that_the_fast_line_of_the_leader_has_become_narrow() => Run(
        async cluster =>
        {
            var leader = cluster.Leader;
            var follower = cluster.OtherThan(leader);
            await LoadAsync(cluster, leader, clients: 7, seconds: 1);
            cluster.Narrow(mbit: 1, leader);
            _ = cluster.LoadAsync(() => leader, StoreName.Keys, 100_000, seconds: 10);
            await cluster.PassAsync(7.5);

            var write = cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 2);
            var tolerated = (await follower.Process!.Life.Health.ProveAsync()).FailuresTolerated;

            var answered = await write;
            Assert.True(tolerated == 0 || answered > 0, $"{tolerated} may fail, but no write is answered");
        },
        members: 5);

    [Fact]
    public void A_leader_whose_fast_line_has_become_narrow_steps_aside() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        await LoadAsync(cluster, leader, clients: 7, seconds: 1);
        cluster.Narrow(mbit: 2, leader);

        await cluster.LoadAsync(() => leader, StoreName.Keys, 100_000, seconds: 20);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void A_leader_whose_line_is_fast_only_for_moments_steps_aside_after_two_minutes() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        await LoadAsync(cluster, leader, clients: 7, seconds: 1);
        _ = LoadAsync(cluster, leader, clients: 1, seconds: 150);
        var seconds = 0;
        while (seconds < 150 && cluster.Members.TrueForAll(member => member == leader || !Leads(member)))
        {
            cluster.Narrow(mbit: 15, leader);
            await cluster.PassAsync(4.7);
            cluster.Narrow(mbit: 250, leader);
            await cluster.PassAsync(0.3);
            seconds += 5;
        }

        Assert.InRange(seconds, 120, 145);

        bool Leads(NodeMachine member) =>
            member.Process!.Find(StoreName.Keys)!.Log!.Status.Leader == member.Process.Record.Node;
    });

    [Fact]
    public void A_leader_behind_120_Mbit_gives_way_to_voters_with_fast_lines() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.Narrow(mbit: 120, leader);

        await LoadAsync(cluster, follower, clients: 4, seconds: 14);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void A_short_overload_of_fast_lines_moves_no_leader_and_leaves_no_spare() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        cluster.Narrow(mbit: 240);

        var load = LoadAsync(cluster, cluster.Leader, clients: 8, seconds: 14);
        await cluster.PassAsync(10);

        Assert.Equal(0, (await cluster.Leader.Process!.Life.Health.ProveAsync()).FailuresTolerated);
        Assert.InRange((await load).Average(), 0.1, 0.9);
        Assert.Equal(elections, cluster.Elections);
    });

    [Fact]
    public void A_new_leader_gets_two_minutes_although_it_had_a_handicap_as_a_follower() => Run(async cluster =>
    {
        var next = cluster.Members.First(member => !cluster.Leaders.Contains(member));
        next.Conditions.StalledUntil = cluster.World.Scheduler.Now + TimeSpan.FromSeconds(135);
        await cluster.LoadAsync(() => next, StoreName.Registers, 100, seconds: 135);
        cluster.Narrow(mbit: 240);
        for (var attempt = 0; attempt < 5 && cluster.Leader != next; attempt++)
        {
            cluster.Leader.Process!.Keys.Service.TransferLeadership(next.Process!.Record.Node);
            await cluster.PassAsync(2);
        }
        Assert.Equal(next, cluster.Leader);
        var elections = cluster.Elections;

        await LoadAsync(cluster, next, clients: 8, seconds: 18);

        Assert.Equal(elections, cluster.Elections);
    });

    /// <summary>Each client writes 40 Mbit/s.</summary>
    private static Task<double[]> LoadAsync(LedCluster cluster, NodeMachine entry, int clients, int seconds) =>
        Task.WhenAll(Enumerable.Range(0, clients)
            .Select(_ => cluster.LoadAsync(() => entry, StoreName.Keys, 1_000_000, seconds)));
}
