using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A link counts only if both of its directions and both lanes work.</summary>
[Trait("Category", "Slow")]
public sealed class OneWayLinkTests
{
    private const int SecondsMax = 30;

    [Theory]
    [InlineData(160)]
    [InlineData(240)]
    public void A_leader_with_a_narrow_line_from_a_waiting_voter_steps_aside(int mbitBack) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.World.Network[leader.Index, follower.Index].Line.BytesPerSecond = mbitBack * 125_000;
        cluster.World.Network[follower.Index, leader.Index].Line.BytesPerSecond = 250_000;

        await AssertHandoverAsync(cluster, second =>
        {
            for (var write = 0; second % 4 == 0 && write < 7; write++)
            {
                _ = PlainWrites.WriteAsync(leader.Process!.Find(StoreName.Keys)!, $"long{write}", new byte[1_000_000]);
            }
            return cluster.LoadAsync(() => follower, StoreName.Keys, 100_000, seconds: 1);
        });
    });

    [Theory]
    [InlineData(160, 5)]
    [InlineData(240, 7)]
    public void An_overloaded_leader_without_a_data_lane_to_a_waiting_voter_steps_aside(int mbit, int clients) => Run(
        async cluster =>
        {
            var leader = cluster.Leader;
            var follower = cluster.OtherThan(leader);
            var network = cluster.World.Network;
            cluster.Narrow(mbit, leader);
            foreach (var link in new[] { network[leader.Index, follower.Index], network[follower.Index, leader.Index] })
            {
                link.IsCut = true;
                link.OnlyLane = PeerLane.Data;
            }

            await AssertHandoverAsync(cluster, second =>
            {
                for (var client = 0; client < clients; client++)
                {
                    _ = cluster.LoadAsync(() => leader, StoreName.Keys, 1_000_000, seconds: 1);
                }
                return cluster.LoadAsync(() => follower, StoreName.Keys, 3000, seconds: 1);
            });
        });

    [Fact]
    public void A_leader_that_gets_only_the_full_bulk_lane_of_a_waiting_voter_steps_aside() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        var link = cluster.World.Network[follower.Index, leader.Index];
        link.Line.BytesPerSecond = 240 * 125_000;
        var padding = new byte[8_000_000];
        new LaneProbe(0, PeerLane.Data).Write().CopyTo(padding);
        for (var second = 0; second < 6; second++)
        {
            await LoadOneSecondAsync();
        }
        Assert.Same(leader, cluster.Leader);

        link.LostLane = PeerLane.Data;

        await AssertHandoverAsync(cluster, _ => LoadOneSecondAsync());

        async Task LoadOneSecondAsync()
        {
            await follower.Process!.CallAsync<object>(life =>
            {
                for (var frame = 0; frame < 5; frame++)
                {
                    life.Context.Links.Peers.TrySend(leader.Process!.Record.Node, PeerLane.Bulk, padding);
                }
                return Task.FromResult<object?>(null);
            });
            await cluster.LoadAsync(() => follower, StoreName.Keys, 3000, seconds: 1);
        }
    });

    private static async Task AssertHandoverAsync(LedCluster cluster, Func<int, Task> loadOneSecond)
    {
        var elections = cluster.Elections;
        var seconds = 0;
        while (seconds < SecondsMax && cluster.Elections == elections)
        {
            await loadOneSecond(seconds);
            seconds++;
        }
        Assert.InRange(seconds, 0, 15);
    }
}
