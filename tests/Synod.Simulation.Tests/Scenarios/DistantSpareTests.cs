using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>The probe of the control lane follows that of the data lane, and both share two seconds.</summary>
public sealed class DistantSpareTests
{
    /// <summary>Only the followers are far apart, because the leader could not keep its quorum that far away.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_spare_counts_if_its_control_probe_has_had_no_time() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        // Each log elects its own leader.
        cluster.Members.ForEach(
            member => member.Process!.Find(NodeWorld.Group)!.Log!.TransferLeadership(leader.Process!.Record.Node));
        await cluster.PassAsync(2);
        Assert.Equal([leader], cluster.Leaders);
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            if (from != leader.Index && to != leader.Index)
            {
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(550);
                cluster.World.Network.Reset(from, to);
            }
        }
        await cluster.PassAsync(10);

        var state = await leader.Process!.Life.Health.ProveAsync();

        Assert.Empty(leader.Process.Life.Health.Weaknesses.Select(static weakness => weakness.Text));
        Assert.Equal(1, state.FailuresTolerated);
    });
}
