using Synod.Engine.Membership;
using Synod.Simulation.Nodes;
using static Synod.Simulation.Tests.ChangingCluster;

namespace Synod.Simulation.Tests;

/// <summary>Changes of members that meet one particular fault.</summary>
public sealed class MemberChangeTests
{
    [Fact]
    public void A_removal_is_not_chosen_if_the_quorum_has_come_to_need_the_member()
    {
        var cluster = new ChangingCluster(3);
        cluster.Leader.LosePower(); // The followers count it as connected for an election timeout.
        Assert.False(cluster.Remove(cluster.Followers[1], via: cluster.Followers[0]).IsDone);
        Scenario.AssertPut(cluster.World, cluster.Followers[0], Patience);
    }

    [Fact]
    public void A_voter_is_not_removed_while_the_quorum_would_need_a_stalled_disk()
    {
        var cluster = new ChangingCluster(3);
        Stall(cluster.Followers[0]);
        Scenario.AssertPut(cluster.World, cluster.Leader, Patience);
        cluster.World.Run(Patience);
        Assert.Equal(MemberRefusal.QuorumNeedsMember, cluster.Remove(cluster.Followers[1], cluster.Leader).Refusal);
    }

    [Checklist("37")]
    [Fact]
    public void A_learner_that_cannot_write_its_journal_is_not_promoted()
    {
        var cluster = new ChangingCluster(1);
        StallAtFirstRecord(cluster.Spare);
        cluster.AddSpare();
        cluster.World.Run(Patience);
        Assert.Equal(MemberRole.Joining, RoleOf(cluster.Spare));
        Scenario.AssertPut(cluster.World, cluster.Leader, Patience);
    }

    [Fact]
    public void A_node_stops_cleanly_while_its_configuration_ends()
    {
        var cluster = new ChangingCluster(1);
        var node = cluster.Leader.Life!.Node!;
        cluster.World.Run(Patience);
        cluster.Leader.Disk.StalledUntil = cluster.Leader.Now + Scenario.ElectionTimeout;
        Submit(cluster.Leader, new AddMember(cluster.Spare.PeerUrl, StaysLearner: true));
        cluster.Await(() => node.Records.Asked > node.Records.Durable);
        node.Stop();
        cluster.Await(() => node.IsFlushed);
    }

    [Checklist("38")]
    [Fact]
    public void A_leader_whose_registers_have_stopped_learns_from_a_peer_that_the_voters_may_change()
    {
        var cluster = new ChangingCluster(5);
        var (leader, followers) = (cluster.Leader, cluster.Followers);
        foreach (var machine in followers.SkipLast(1).Append(leader)) // The last one has no registers.
        {
            BoardOf(machine).RegistersCompleteAt = 1;
        }
        Assert.True(cluster.Remove(followers[0], leader).IsDone);
        Assert.Equal(MemberRefusal.ChangeInProgress, cluster.Remove(followers[1], leader).Refusal);
        BoardOf(followers[2]).RegistersCompleteAt = cluster.World.Members!.Voters.Number;
        cluster.Await(() => !followers[0].IsMember);
        Assert.True(cluster.Remove(followers[1], leader).IsDone);
    }

    [Checklist("38")]
    [Fact]
    public void A_leader_without_registers_waits_for_those_of_its_peers()
    {
        var cluster = new ChangingCluster(5);
        foreach (var machine in cluster.Followers)
        {
            BoardOf(machine).RegistersCompleteAt = 1;
        }
        Assert.True(cluster.Remove(cluster.Followers[0], cluster.Leader).IsDone);
        Assert.Equal(MemberRefusal.ChangeInProgress, cluster.Remove(cluster.Followers[1], cluster.Leader).Refusal);
    }

    [Fact]
    public void A_leader_whose_group_has_stopped_completes_a_removal()
    {
        var cluster = new ChangingCluster(5, hasGroup: true);
        cluster.Leader.Guest!.Life!.Node!.Stop();
        Assert.True(cluster.Remove(cluster.Followers[0], cluster.Leader).IsDone);
        cluster.Await(() => !cluster.Followers[0].IsMember);
        Assert.Equal(4, cluster.World.Guest!.Members!.Members.Count);
    }

    [Fact]
    public void An_election_in_a_group_does_not_promote_a_learner_that_lacks_the_group()
    {
        var cluster = new ChangingCluster(3, hasGroup: true);
        cluster.AddSpare();
        cluster.Spare.Guest!.Kill();
        foreach (var machine in cluster.Followers.Append(cluster.Leader))
        {
            machine.Guest!.Disk.SyncLeast = machine.Guest.Disk.SyncMost = Scenario.ElectionTimeout / 5;
        }
        cluster.World.Run(Patience);
        Assert.Equal(MemberRole.Joining, RoleOf(cluster.Spare));
        cluster.Spare.Guest.Boot();
        cluster.Await(() => RoleOf(cluster.Spare.Guest) == MemberRole.Voter);
    }

    [Fact]
    public void A_group_keeps_a_replaced_voter_until_the_new_one_votes_in_it()
    {
        var cluster = new ChangingCluster(3, hasGroup: true);
        var replaced = cluster.Followers[0];
        cluster.AddSpare();
        cluster.Await(() => RoleOf(cluster.Spare.Guest!) == MemberRole.Voter);
        var refilled = cluster.Spare.Guest!;
        refilled.Kill();
        refilled.Wipe();
        refilled.Boot();
        cluster.Await(() => RoleOf(refilled) == MemberRole.Joining);
        refilled.Kill();
        cluster.World.Run(Patience);
        // An operator would switch it off after the answer, so only a member that is down can be removed now.
        Assert.Equal(MemberRefusal.ChangeInProgress, cluster.Remove(replaced, cluster.Leader).Refusal);
        replaced.Kill();
        cluster.World.Run(Patience);
        Assert.True(cluster.Remove(replaced, cluster.Leader).IsDone);
        replaced.Boot();
        cluster.World.Run(Patience);
        Assert.Equal(MemberRole.Voter, RoleOf(replaced.Guest!));
        refilled.Boot();
        cluster.Await(() => !replaced.IsMember);
    }

    [Checklist("12")]
    [Fact]
    public void A_laggard_and_a_wiped_member_wait_for_the_only_copy_of_an_acknowledged_write()
    {
        var cluster = new ChangingCluster(3);
        var (laggard, wiped) = (cluster.Followers[0], cluster.Followers[1]);
        laggard.Kill();
        Scenario.AssertPut(cluster.World, cluster.Leader, Patience);
        cluster.Leader.LosePower();
        wiped.LosePower();
        wiped.Wipe();
        wiped.Boot();
        laggard.Boot();
        Assert.False(cluster.World.Until(Patience, () => cluster.World.Leader() is not null));
        Scenario.AssertGoodEnd(cluster.World, [0, 1, 2]);
    }

    [Checklist("12")]
    [Fact]
    public void Two_of_five_members_that_lose_their_disks_together_are_refilled()
    {
        var cluster = new ChangingCluster(5);
        Scenario.AssertPut(cluster.World, cluster.Leader, Patience);
        Machine[] wiped = [cluster.Leader, cluster.Followers[0]];
        foreach (var machine in wiped)
        {
            machine.LosePower();
            machine.Wipe();
            machine.Boot();
        }
        cluster.Await(() => wiped.All(m => cluster.World.Members?.Find(m.Id) is { IsVoter: true, Incarnation: > 1 }));
        Scenario.AssertGoodEnd(cluster.World, [0, 1, 2, 3, 4]);
    }

    [Checklist("12")]
    [Fact]
    public void A_replaced_disk_that_returns_stops_its_node_and_disturbs_no_other()
    {
        var cluster = new ChangingCluster(3);
        var machine = cluster.Followers[0];
        var replaced = machine.Medium;
        machine.Kill();
        machine.Wipe();
        machine.Boot();
        cluster.Await(() => cluster.World.Members?.Find(machine.Id) is { IsVoter: true, Incarnation: > 1 });
        machine.Kill();
        machine.PutBack(replaced);
        machine.Boot();
        cluster.Await(() => machine.Life?.Node?.Fault is not null);
        Assert.Contains("has replaced this data directory", machine.Life!.Node!.Fault, StringComparison.Ordinal);
        Scenario.AssertPut(cluster.World, cluster.Leader, Patience);
    }

    private static void Stall(Machine machine) => machine.Disk.StalledUntil = machine.Now + TimeSpan.FromHours(1);

    private static void StallAtFirstRecord(Machine machine) => machine.OnDiskRequest = _ =>
    {
        if (machine.Life?.Node?.Records.Asked > 0)
        {
            Stall(machine);
        }
    };
}
