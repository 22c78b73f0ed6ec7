using Synod.Simulation.WholeNodes;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

[Trait("Category", "Slow")]
public sealed class NewLogTests
{
    [Fact]
    public void A_new_log_beside_a_dead_voter_names_a_remedy_that_works() => SlowCluster.Run("keys", async cluster =>
    {
        var (member, dead) = (cluster.Leader, cluster.Follower);
        dead.Stop();
        await RestartAsync();
        Assert.Contains("remove a dead one and restart", $"{member.Process!.State}", StringComparison.Ordinal);
        Assert.True(await cluster.WriteAsync(member, 100));

        await cluster.Tools.RemoveAsync(dead);
        await cluster.Tools.AwaitRemovalAsync();
        await RestartAsync();

        Assert.True(cluster.Members.TrueForAll(static each => each.IsReady), cluster.World.Describe());

        async Task RestartAsync()
        {
            await member.TerminateAsync();
            cluster.Tools.Start(member, [NodeWorld.Group]);
            await cluster.World.Routines.DelayAsync(10_000);
        }
    });
}
