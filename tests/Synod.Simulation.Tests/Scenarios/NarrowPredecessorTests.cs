using Synod.Engine.Lifecycle;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A leader steps aside for its narrow line to one follower, which then lacks many decrees.</summary>
[Trait("Category", "Slow")]
public sealed class NarrowPredecessorTests
{
    /// <summary>A member first asks the next one in the list. In one case, that is the former leader.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_follower_catches_up_over_its_wide_line(int placesAfterLeader) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.Members[(cluster.Members.IndexOf(leader) + placesAfterLeader) % 3];
        cluster.World.Network[leader.Index, follower.Index].Line.BytesPerSecond = 180_000;
        var load = cluster.LoadAsync(() => leader, StoreName.Keys, 200_000, seconds: 30);

        await cluster.LoadAsync(() => follower, StoreName.Keys, 20, seconds: 12);
        Assert.NotEqual(leader, cluster.Leader);
        var answered = await cluster.LoadAsync(() => follower, StoreName.Keys, 20, seconds: 15);

        Assert.True(answered > 0.95, $"the follower has answered {answered:P0} of its writes");
        Assert.True(await load > 0.9);
    });
}
