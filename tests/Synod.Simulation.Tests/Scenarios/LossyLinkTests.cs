using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.SlowCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>One late connection or sync causes no election on a long link. All times are simulated.</summary>
public sealed class LossyLinkTests
{
    /// <summary>At this round trip, TCP repeats a lost packet after 0.35 s, and then after 0.7 and 1.4 s.</summary>
    [Theory]
    [InlineData(PeerLane.Control, true, false)]
    [InlineData(PeerLane.Control, false, false)]
    [InlineData(PeerLane.Control, true, true)]
    [InlineData(PeerLane.Data, true, false)]
    internal void The_leader_stays_while_one_lane_waits_for_retransmissions(PeerLane lane, bool isOutbound, bool ofTwo) =>
        Run("keys", async cluster =>
        {
            await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
            var (leader, leaders) = (cluster.Leader, cluster.World.LeadersOf(StoreName.Keys));
            if (ofTwo)
            {
                cluster.Follower.Stop();
            }
            foreach (var silence in (int[])[350, 1050, 2450])
            {
                Stall(cluster, leader, lane, isOutbound);
                var write = cluster.WriteAsync(leader, 100);
                await cluster.World.Routines.DelayAsync(silence);
                cluster.World.Network.HealAll();
                Assert.True(await write);
                await cluster.World.Routines.DelayAsync(2000);
                Assert.Equal((silence, leaders), (silence, cluster.World.LeadersOf(StoreName.Keys)));
            }
        });

    /// <summary>Reads need the control lane, so the data lane must not stand in for it forever.</summary>
    [Fact]
    public void A_leader_whose_control_lanes_stay_silent_is_replaced() => Run("keys", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
        var leader = cluster.Leader;
        Stall(cluster, leader, PeerLane.Control, isOutbound: true);
        await cluster.World.Routines.DelayAsync(5500);
        Assert.NotEqual(leader, cluster.Leader);
    });

    /// <summary>The Prepare of the previous leader waits for its disk.</summary>
    [Fact]
    public void The_leader_stays_when_its_sync_is_slow_in_a_change_of_members() => Run("keys", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
        var (leader, wiped) = (cluster.Leader, cluster.Follower);
        var (members, first) = (leader.Process!.Keys.Node.Membership, leader.Process.Keys.Node.Membership.List);
        var leaders = cluster.World.LeadersOf(StoreName.Keys);
        wiped.Stop();
        wiped.Wipe();
        cluster.Tools.Start(wiped);
        cluster.World.Network.OnSent = (from, _, _, frame) => Network.PacketText.ForEach(frame, (kind, _) =>
        {
            if (from != leader.Index && kind == Paxos.Multi.MessageKind.Accepted && members.List == first)
            {
                leader.Conditions.StalledUntil = cluster.World.Scheduler.Now + TimeSpan.FromMilliseconds(700);
            }
        });
        Assert.True(await cluster.World.Routines.UntilAsync(TimeSpan.FromSeconds(30), () => wiped.IsReady));
        await cluster.World.Routines.DelayAsync(3000);
        Assert.Equal(leader, cluster.Leader);
        Assert.Equal(leaders + 2, cluster.World.LeadersOf(StoreName.Keys));
    });

    private static void Stall(SlowCluster cluster, NodeMachine member, PeerLane lane, bool isOutbound)
    {
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            (link.IsCut, link.OnlyLane, link.Keeps) = ((isOutbound ? from : to) == member.Index, lane, true);
        }
    }
}
