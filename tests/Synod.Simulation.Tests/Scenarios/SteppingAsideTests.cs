using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Slowness;
using static Synod.Simulation.Tests.SlowCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>When a leader that cannot serve steps aside, and when it stays. All times are simulated.</summary>
public sealed class SteppingAsideTests
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The holders renew once a second, so two seconds of this time are their own. In some seeds no renewal meets the
    /// stalled leader.
    /// </summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void A_disk_that_hangs_delays_renewals_for_about_two_seconds()
    {
        var longest = Enumerable.Range(1, 4).Max(static seed =>
        {
            var slowness = new SlownessWorld((ulong)seed);
            slowness.Run([Ailment.LeaderDiskHangs]);
            Assert.Empty(slowness.World.Violations);
            return slowness.Holders.LongestSilence;
        });
        Assert.InRange(longest.TotalSeconds, 1.5, 4);
    }

    [Checklist("31")]
    [Fact]
    public void A_leader_whose_journal_alone_hangs_steps_aside() => Run("keys", async cluster =>
    {
        var leader = cluster.Leader;
        leader.Conditions.StalledUntil = cluster.World.Scheduler.Now + Long;
        Assert.True(await cluster.WriteAsync(cluster.Follower, 100));
        await cluster.World.Routines.DelayAsync(4000);
        Assert.NotEqual(leader, cluster.Leader);
    });

    /// <summary>It has no open slot, so only the follower sees a write wait.</summary>
    [Fact]
    public void An_idle_leader_that_no_forwarded_command_reaches_steps_aside() => Run("keys", async cluster =>
    {
        await cluster.World.Routines.DelayAsync(2000);
        var leader = cluster.Leader;
        foreach (var (_, to, link) in cluster.World.Network.All())
        {
            (link.IsCut, link.OnlyLane, link.Keeps) = (to == leader.Index, PeerLane.Data, true);
        }
        var (follower, meter) = (cluster.Follower, cluster.Measure());
        await cluster.Tools.RetryAsync("no write arrives", () => cluster.WriteAsync(follower, 100));
        Assert.InRange(meter.Seconds(), 4, 8);
        Assert.Equal(1, leader.Process!.CountOf(nameof(SlownessLog.ReplacingLeader)));
    });

    /// <summary>The successor could not collect a quorum of promises, and the leader can still serve reads.</summary>
    [Fact]
    public void A_leader_whose_disk_the_quorum_needs_asks_no_successor() => Run("keys", async cluster =>
    {
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        leader.Conditions.StalledUntil = cluster.World.Scheduler.Now + Long;
        Assert.True(await cluster.WriteAsync(follower, 100));
        follower.Stop();
        await cluster.World.Routines.DelayAsync(30_000);
        Assert.Equal(0, leader.Process!.CountOf(nameof(SlownessLog.ReplacingLeader)));
        Assert.Equal(leader.Process.Record.Node, leader.Process.Keys.Node.Status.Leader);
    });

    /// <summary>Its last stall has just ended, so it is electable at the moment of each election.</summary>
    [Fact]
    public void A_member_that_has_just_stalled_leaves_the_election_to_the_others() => Run("keys", async cluster =>
    {
        for (var round = 0; round < 6; round++)
        {
            await cluster.World.Routines.DelayAsync(6000);
            var (leader, slow) = (cluster.Leader, cluster.Follower);
            await StallAsync(cluster, slow, TimeSpan.FromSeconds(2));
            await cluster.World.Routines.DelayAsync(500);
            leader.Crash(losesPower: false, pause: TimeSpan.FromSeconds(2));
            await cluster.World.Routines.DelayAsync(2500);
            await cluster.Tools.ReadyAsync(cluster.Members);
            Assert.NotEqual(slow, cluster.Leader);
        }
    });

    [Fact]
    public void Members_that_have_all_just_stalled_still_elect_a_leader() => Run("keys", async cluster =>
    {
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        await Task.WhenAll(cluster.Members.Select(member => StallAsync(cluster, member, TimeSpan.FromSeconds(3))));
        leader.Stop();
        var meter = cluster.Measure();
        Assert.True(await cluster.WriteAsync(follower, 100));
        Assert.InRange(meter.Seconds(), 0, 2);
    });

    [Fact]
    public void A_load_that_stalls_each_leader_for_seconds_moves_the_leadership_only_at_first() =>
        Run("keys", async cluster =>
        {
            var leaders = cluster.World.LeadersOf(StoreName.Keys);
            for (var round = 0; round < 24; round++)
            {
                await StallAsync(cluster, cluster.Leader, TimeSpan.FromSeconds(2.7));
                await cluster.World.Routines.DelayAsync(300);
            }
            Assert.InRange(cluster.World.LeadersOf(StoreName.Keys) - leaders, 1, 2 * cluster.Members.Count);
        });

    /// <summary>The write gives the apply actor work.</summary>
    private static async Task StallAsync(SlowCluster cluster, NodeMachine member, TimeSpan time)
    {
        member.AppliesFrom = cluster.World.Scheduler.Now + time;
        await cluster.WriteAsync(member, 100);
    }
}
