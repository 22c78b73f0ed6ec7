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
            await LoadAsync(cluster, leader, clients: 2, seconds: 1);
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
        await LoadAsync(cluster, leader, clients: 2, seconds: 2);
        cluster.Narrow(mbit: 2, leader);

        await cluster.LoadAsync(() => leader, StoreName.Keys, 100_000, seconds: 20);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void A_leader_steps_aside_if_the_backlog_of_its_fast_line_lasts() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.Narrow(mbit: 60, leader);

        await LoadAsync(cluster, follower, clients: 2, seconds: 42);

        Assert.NotEqual(leader, cluster.Leader);
        Assert.InRange(await cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 2), 0.5, 1);
    });

    [Fact]
    public void A_short_overload_of_fast_lines_moves_no_leader() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        cluster.Narrow(mbit: 60);

        var answered = await LoadAsync(cluster, cluster.Leader, clients: 2, seconds: 20);

        Assert.InRange(answered.Average(), 0.1, 0.9);
        Assert.Equal(elections, cluster.Elections);
    });

    [Fact]
    public void The_status_counts_no_spare_while_the_fast_line_of_the_leader_answers_no_write_in_time() => Run(
        async cluster =>
        {
            var leader = cluster.Leader;
            var follower = cluster.OtherThan(leader);
            cluster.Narrow(mbit: 60, leader);
            _ = LoadAsync(cluster, leader, clients: 3, seconds: 18);
            await cluster.PassAsync(13);

            var write = cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 5);
            var tolerated = (await follower.Process!.Life.Health.ProveAsync()).FailuresTolerated;

            var answered = await write;
            Assert.True(tolerated == 0 || answered > 0, $"{tolerated} may fail, but no write is answered");
        },
        members: 5);

    /// <summary>Each client writes 40 Mbit/s.</summary>
    private static Task<double[]> LoadAsync(LedCluster cluster, NodeMachine entry, int clients, int seconds) =>
        Task.WhenAll(Enumerable.Range(0, clients)
            .Select(_ => cluster.LoadAsync(() => entry, StoreName.Keys, 1_000_000, seconds)));
}
