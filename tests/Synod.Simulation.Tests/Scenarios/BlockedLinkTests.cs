using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A leader that lacks some links is replaced, also if its other links carry long writes.</summary>
[Trait("Category", "Slow")]
public sealed class BlockedLinkTests
{
    private const int SecondsMax = 140;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_without_a_data_lane_to_a_waiting_voter_steps_aside(bool isFast) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        CutDataLane(cluster, leader, follower);

        Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, follower, isFast), 0, 15);
    });

    [Fact]
    public void A_leader_with_a_narrow_line_to_a_waiting_voter_steps_aside_despite_a_fast_one() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.World.Network[leader.Index, follower.Index].Line.BytesPerSecond = 250_000;
        cluster.World.Network[follower.Index, leader.Index].Line.BytesPerSecond = 250_000;
        _ = cluster.LoadAsync(() => follower, StoreName.Keys, 100_000, seconds: 20);

        Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, follower, hasBursts: true), 0, 15);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_that_gets_no_long_frame_of_a_waiting_voter_steps_aside(bool isFast) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.World.Network.Forge = (from, to, _, frame) =>
            from == follower.Index && to == leader.Index && frame.Length > 1400 ? null : frame;

        Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, follower, isFast), 0, 15);
    });

    [Fact]
    public void An_overloaded_leader_that_loses_its_data_lanes_steps_aside() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        cluster.Narrow(mbit: 240);
        await Task.WhenAll(Enumerable.Range(0, 8)
            .Select(_ => cluster.LoadAsync(() => leader, StoreName.Keys, 1_000_000, seconds: 8)));
        foreach (var follower in cluster.Members.Where(member => member != leader))
        {
            CutDataLane(cluster, leader, follower);
        }

        Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, leader, hasBursts: false), 0, 15);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_that_sends_data_to_only_one_of_four_voters_steps_aside(bool isFast) => Run(
        async cluster =>
        {
            var leader = cluster.Leader;
            foreach (var follower in cluster.Members.Where(member => member != leader).Skip(1))
            {
                CutDataLane(cluster, leader, follower);
            }

            Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, leader, isFast), 0, 8);
        },
        members: 5);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leader_with_narrow_lines_to_three_of_four_voters_steps_aside(bool isFast) => Run(
        async cluster =>
        {
            var leader = cluster.Leader;
            var near = cluster.OtherThan(leader);
            cluster.Narrow(mbit: 2, leader);
            cluster.World.Network[leader.Index, near.Index].Line.BytesPerSecond = isFast ? 0 : 100 * 125_000;
            cluster.World.Network[near.Index, leader.Index].Line.BytesPerSecond = 0;

            Assert.InRange(await SecondsUntilHandoverAsync(cluster, leader, leader, hasBursts: true), 0, 15);
        },
        members: 5);

    private static void CutDataLane(LedCluster cluster, NodeMachine one, NodeMachine other)
    {
        var network = cluster.World.Network;
        foreach (var link in new[] { network[one.Index, other.Index], network[other.Index, one.Index] })
        {
            link.IsCut = true;
            link.OnlyLane = PeerLane.Data;
        }
    }

    /// <summary>A burst is 7 MB every eight seconds, which is 7 Mbit/s on average.</summary>
    private static async Task<int> SecondsUntilHandoverAsync(
        LedCluster cluster, NodeMachine leader, NodeMachine entry, bool hasBursts)
    {
        var elections = cluster.Elections;
        var seconds = 0;
        while (seconds < SecondsMax && cluster.Elections == elections)
        {
            for (var write = 0; hasBursts && seconds % 8 == 0 && write < 7; write++)
            {
                _ = PlainWrites.WriteAsync(leader.Process!.Find(StoreName.Keys)!, $"long{write}", new byte[1_000_000]);
            }
            await cluster.LoadAsync(() => entry, StoreName.Keys, 3000, seconds: 1);
            seconds++;
        }
        return seconds;
    }
}
