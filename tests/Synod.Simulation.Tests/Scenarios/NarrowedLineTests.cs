using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Lines that have been fast, or are fast but too narrow for the writes, hide no backlog.</summary>
[Trait("Category", "Slow")]
public sealed class NarrowedLineTests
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
    public void A_leader_behind_120_Mbit_gives_way_to_voters_with_fast_lines() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.Narrow(mbit: 120, leader);

        await LoadAsync(cluster, follower, clients: 4, seconds: 14);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void A_short_overload_of_fast_lines_leaves_no_spare_and_tries_one_other_leader() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        cluster.Narrow(mbit: 240);

        var load = LoadAsync(cluster, cluster.Leader, clients: 8, seconds: 14);
        await cluster.PassAsync(10);

        Assert.Equal(0, (await cluster.Leader.Process!.Life.Health.ProveAsync()).FailuresTolerated);
        Assert.InRange((await load).Average(), 0.1, 0.9);
        Assert.Equal(elections + 1, cluster.Elections);
    });

    /// <summary>Each client writes 40 Mbit/s.</summary>
    private static Task<double[]> LoadAsync(LedCluster cluster, NodeMachine entry, int clients, int seconds) =>
        Task.WhenAll(Enumerable.Range(0, clients)
            .Select(_ => cluster.LoadAsync(() => entry, StoreName.Keys, 1_000_000, seconds)));
}
