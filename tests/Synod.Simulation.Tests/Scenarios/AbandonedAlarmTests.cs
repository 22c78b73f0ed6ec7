using Synod.Engine.Lifecycle;
using Synod.KeyValue.Alarms;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

[Trait("Category", "Slow")]
public sealed class AbandonedAlarmTests
{
    [Theory]
    [InlineData("follower")]
    [InlineData("leader")]
    [InlineData("removed")]
    public void The_alarm_of_a_lost_member_does_not_stop_a_majority_with_room(string kind)
    {
        var world = new NodeWorld(1, options: new NodeWorldOptions { QuotaBytes = 1 << 20 });
        var cluster = new SlowCluster(world, new OperatorTools(world, new Chance(1)), StoreName.Keys);
        world.Run(async () =>
        {
            await cluster.Tools.FoundAsync();
            var lost = kind == "leader" ? cluster.Leader : cluster.Follower;
            var other = cluster.Members.First(member => member != lost);
            await cluster.Tools.RetryAsync("filling", async () => !await cluster.WriteAsync(other, 200_000));
            await world.Routines.DelayAsync(2000);
            var chosen = other.Process!.Keys.Node.Status.ChosenUpTo;
            await world.Routines.DelayAsync(6000);
            Assert.Equal(chosen, other.Process.Keys.Node.Status.ChosenUpTo); // The alarms of running members stay.

            if (kind == "removed")
            {
                await cluster.Tools.RemoveAsync(lost);
                await cluster.Tools.AwaitRemovalAsync();
            }
            lost.Stop();
            await world.Routines.DelayAsync(7000);
            Assert.False(await cluster.WriteAsync(other, 100));
            Assert.NotNull(await PlainWrites.CommandAsync(
                other.Process.Find(StoreName.Keys)!,
                static writer => writer.DeleteRange(new() { Key = "k"u8.ToArray(), RangeEnd = "l"u8.ToArray() })));
            await world.Routines.DelayAsync(2000);

            Assert.True(await cluster.WriteAsync(other, 100));
        });
        Assert.Empty(world.Violations);
    }

    [Fact]
    public void The_alarm_of_an_operator_stays() => SlowCluster.Run("keys", static async cluster =>
    {
        await PlainWrites.CommandAsync(
            cluster.Leader.Process!.Find(StoreName.Keys)!,
            static writer => writer.AlarmRaise(new Alarm(77, AlarmKind.NoSpace)));

        await cluster.World.Routines.DelayAsync(10_000);

        Assert.False(await cluster.WriteAsync(cluster.Leader, 100));
    });
}
