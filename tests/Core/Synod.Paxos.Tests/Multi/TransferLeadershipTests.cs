using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>A leader transfers its leadership to another member.</summary>
public sealed class TransferLeadershipTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void The_target_leads_soon_and_stays_the_leader(int count)
    {
        var cluster = Led(count, out var leader);
        var target = (leader + 1) % count;
        Assert.True(cluster.TransferLeadership(leader, target));
        var gap = cluster.RunUntil(() => cluster[target].IsLeading && !cluster[leader].IsLeading, Deadline);
        Assert.True(gap < cluster.Options.ElectionTimeout / 2, $"{gap}");
        var ballot = cluster[target].Promised;
        var until = cluster.Now + cluster.Options.ElectionTimeout * 3;
        cluster.RunUntil(() => cluster.Now >= until, Deadline);
        Assert.Equal([target], cluster.Leaders);
        Assert.Equal(ballot, cluster[leader].Promised);
    }

    /// <summary>
    /// The target's Prepare waits for its disk. Meanwhile its heartbeats have already ended the old leadership.
    /// </summary>
    [Theory]
    [InlineData(3, 20)]
    [InlineData(3, 500)]
    [InlineData(5, 200)]
    public void A_member_with_a_slow_disk_accepts_a_transfer_of_leadership(int count, int milliseconds)
    {
        for (var place = 1; place < count; place++)
        {
            var cluster = Led(count, out var leader);
            var target = (leader + place) % count;
            cluster.Stalled[target] = true;
            Assert.True(cluster.TransferLeadership(leader, target));
            cluster.Run(TimeSpan.FromMilliseconds(milliseconds));
            Assert.DoesNotContain(cluster.Leaders, other => other != leader);
            cluster.Stalled[target] = false;
            cluster.RunUntil(() => cluster[target].IsLeading, cluster.Options.ElectionTimeout / 2);
            cluster.Run(cluster.Options.ElectionTimeout * 2);
            Assert.Equal([target], cluster.Leaders);
        }
    }

    [Fact]
    public void What_was_proposed_before_is_kept_and_what_comes_after_is_chosen()
    {
        var cluster = Led(3, out var leader);
        var target = (leader + 2) % 3;
        for (var i = 0; i < 20; i++)
        {
            cluster.Propose(leader, $"before{i}");
        }
        cluster.RunUntil(() => cluster.TextsOf(leader).Length == 20, Deadline);
        cluster.TransferLeadership(leader, target);
        cluster.RunUntil(() => cluster[target].IsLeading, Deadline);
        cluster.Propose(target, "after");
        cluster.RunUntil(() => Enumerable.Range(0, 3).All(n => cluster.TextsOf(n).Length == 21), Deadline);
        Assert.All(Enumerable.Range(0, 3), n => Assert.Equal("after", cluster.TextsOf(n)[^1]));
    }

    [Fact]
    public void Only_a_leader_transfers_leadership_and_never_to_itself()
    {
        var cluster = Led(3, out var leader);
        Assert.False(cluster.TransferLeadership((leader + 1) % 3, (leader + 2) % 3));
        Assert.False(cluster.TransferLeadership(leader, leader));
    }

    [Fact]
    public void A_disconnected_member_is_no_target()
    {
        var cluster = Led(3, out var leader);
        var target = (leader + 1) % 3;
        cluster.Cut(leader, target);
        Assert.False(cluster.TransferLeadership(leader, target));
        Assert.True(cluster[leader].IsLeading);
    }

    [Fact]
    public void When_the_target_dies_the_leader_continues_to_lead()
    {
        var cluster = Led(3, out var leader);
        var target = (leader + 1) % 3;
        Assert.True(cluster.TransferLeadership(leader, target));
        cluster.Kill(target);
        cluster.Propose(leader, "still here");
        cluster.RunUntil(() => cluster.TextsOf(leader).Length == 1, Deadline);
        Assert.True(cluster[leader].IsLeading);
    }

    [Checklist("37")]
    [Fact]
    public void Decrees_since_a_members_last_heartbeat_do_not_count_as_its_lag()
    {
        var cluster = Led(3, out var leader, new ReplicaOptions { CampaignLagSlotsMax = 4 });
        var member = (leader + 1) % 3;
        RunUntilHeartbeat(cluster, member, leader);
        Choose(cluster, leader, 10);
        Assert.True(cluster[leader].KeepsUp(cluster.Configuration.Voters[member]));
        Assert.True(cluster.TransferLeadership(leader, member));
    }

    [Checklist("37")]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_falls_behind_does_not_keep_up_one_heartbeat_later(bool sendsHeartbeats)
    {
        var cluster = Led(3, out var leader, new ReplicaOptions { CampaignLagSlotsMax = 4 });
        var member = (leader + 1) % 3;
        RunUntilHeartbeat(cluster, member, leader);
        cluster.Drops = (from, to, kind) =>
            kind == MessageKind.Heartbeat ? from == member && !sendsHeartbeats : to == member;
        Choose(cluster, leader, 10);
        cluster.Run(cluster.Options.HeartbeatInterval * 1.5);
        Choose(cluster, leader, 1);
        Assert.False(cluster[leader].KeepsUp(cluster.Configuration.Voters[member]));
        Assert.False(cluster.TransferLeadership(leader, member));
    }

    [Checklist("37")]
    [Fact]
    public void A_member_does_not_keep_up_with_a_replica_that_has_installed_a_much_later_snapshot()
    {
        var cluster = Led(3, out var leader, new ReplicaOptions { CampaignLagSlotsMax = 4 });
        var (observer, member) = ((leader + 1) % 3, (leader + 2) % 3);
        RunUntilHeartbeat(cluster, member, observer);
        var replica = cluster[observer];
        Assert.True(replica.KeepsUp(cluster.Configuration.Voters[member]));
        Assert.True(replica.InstallSnapshot(cluster.Now, replica.ChosenUpTo + 5, new ReplicaOutput()));
        Assert.False(replica.KeepsUp(cluster.Configuration.Voters[member]));
    }

    private static void RunUntilHeartbeat(ReplicaCluster cluster, int from, int to)
    {
        cluster.Run(cluster.Options.ElectionTimeout);
        var id = cluster.Configuration.Voters[from];
        var before = cluster[to].LastHeartbeatOf(id);
        cluster.RunUntil(() => cluster[to].LastHeartbeatOf(id) != before, Deadline);
    }

    private static void Choose(ReplicaCluster cluster, int leader, int decrees)
    {
        var last = cluster[leader].ChosenUpTo.Number + (ulong)decrees;
        for (var i = 0; i < decrees; i++)
        {
            cluster.Propose(leader, "w");
        }
        cluster.RunUntil(() => cluster[leader].ChosenUpTo.Number == last, cluster.Options.HeartbeatInterval / 2);
    }

    private static ReplicaCluster Led(int count, out int leader, ReplicaOptions? options = null)
    {
        var cluster = new ReplicaCluster(count, options);
        cluster.RunUntil(() => cluster.Leaders.Count() == 1, Deadline);
        var first = leader = cluster.Leaders.Single();
        cluster.RunUntil(
            () => Enumerable.Range(0, count).All(
                n => cluster[n].Leader == cluster.Configuration.Voters[first]), Deadline);
        return cluster;
    }
}
