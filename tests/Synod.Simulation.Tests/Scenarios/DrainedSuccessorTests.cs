using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>An operator may stop a drained member at any time, so it leads only if no other voter serves.</summary>
[Trait("Category", "Slow")]
public sealed class DrainedSuccessorTests
{
    [Fact]
    public void A_narrow_line_to_one_follower_makes_no_drained_member_the_leader() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        var drained = cluster.Members.Single(member => member != leader && member != follower);
        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(drained));
        cluster.World.Network[leader.Index, follower.Index].Line.BytesPerSecond = 250_000;

        var secondsLed = 0;
        for (var second = 0; second < 40; second++)
        {
            await Task.WhenAll(
                cluster.LoadAsync(() => leader, StoreName.Keys, 70_000, seconds: 1),
                cluster.LoadAsync(() => follower, StoreName.Keys, 100, seconds: 1));
            secondsLed += cluster.Leaders.Contains(drained) ? 1 : 0;
        }

        Assert.Equal(0, secondsLed);
    });
}
