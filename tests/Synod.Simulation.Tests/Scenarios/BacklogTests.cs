using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.SlowCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Two near members write faster than the line to the third one carries. All times are simulated.</summary>
public sealed class BacklogTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("keys")]
    [InlineData("registers")]
    [InlineData("objects")]
    public void All_members_warn_while_the_far_member_has_a_backlog(string store) => Run(store, async cluster =>
    {
        var (leader, far) = (cluster.Leader, cluster.Follower);
        var meter = await FillLineAsync(cluster, leader, far);
        while (meter.Seconds() < 9)
        {
            var states = await Task.WhenAll(cluster.Members.Select(member => member.Process!.Life.Health.ProveAsync()));
            Assert.All(states, static state => Assert.Equal(0, state.FailuresTolerated));
            Assert.All(cluster.Members, member => Assert.Matches(
                $@"^keys.* on {far.Settings.Name}: the line from {leader.Settings.Name} has a backlog of more than two "
                    + @"seconds\. Wait\. ",
                Assert.Single(member.Process!.Life.Health.Weaknesses).Text));
            await cluster.World.Routines.DelayAsync(1000);
        }
        Assert.True(await cluster.World.Routines.UntilAsync(
            TimeSpan.FromSeconds(10), () => leader.Process!.FailuresTolerated == 1));
        NearOf(cluster, leader, far).Stop();
        meter = cluster.Measure();
        Assert.True(await cluster.WriteAsync(leader, 100));
        Assert.InRange(meter.Seconds(), 0, 2);
    });

    [Theory]
    [InlineData("keys")]
    [InlineData("registers")]
    public void A_write_waits_for_the_backlog_and_succeeds_when_a_near_member_stops(string store) =>
        Run(store, async cluster =>
        {
            var (leader, far) = (cluster.Leader, cluster.Follower);
            var meter = await FillLineAsync(cluster, leader, far);
            NearOf(cluster, leader, far).Stop();
            Assert.True(await cluster.WriteAsync(leader, 100));
            Assert.InRange(meter.Seconds(), 12, 14);
        });

    /// <summary>The far member is the preferred node of some of these keys.</summary>
    [Fact]
    public void A_near_member_does_not_wait_for_a_far_writer_of_its_keys() => Run("registers", async cluster =>
    {
        var (near, far) = (cluster.Leader, cluster.Follower);
        var keys = Enumerable.Range(0, 12).Select(static number => $"lock{number}").ToList();
        await WriteAsync(far);
        await WriteAsync(near);
        await FillLineAsync(cluster, near, far);
        var farWrites = WriteAsync(far);
        await cluster.World.Routines.DelayAsync(100);
        for (var all = cluster.Measure(); all.Seconds() < 2; await cluster.World.Routines.DelayAsync(20))
        {
            var meter = cluster.Measure();
            await WriteAsync(near);
            Assert.InRange(meter.Seconds(), 0, 0.5);
        }
        await farWrites;

        async Task WriteAsync(NodeMachine member) => Assert.DoesNotContain(false, await Task.WhenAll(
            keys.Select(key => PlainWrites.WriteAsync(member.Process!.Find(StoreName.Registers)!, key, [1]))));
    });

    private static NodeMachine NearOf(SlowCluster cluster, NodeMachine leader, NodeMachine far) =>
        cluster.Members.Single(member => member != leader && member != far);

    /// <summary>Gives the line work for twelve seconds, and lets a third of that time pass.</summary>
    private static async Task<(Func<double> Seconds, Func<double> Bytes)> FillLineAsync(
        SlowCluster cluster, NodeMachine writer, NodeMachine far)
    {
        await cluster.SlowDownAsync(mbit: 2, roundTrip: 150, only: far);
        var meter = cluster.Measure();
        for (var left = 3; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(writer, Megabyte));
        }
        await cluster.World.Routines.DelayAsync(4000);
        return meter;
    }
}
