using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>A replica lags, and has asked a peer behind a full line.</summary>
public sealed class LeaderCatchUpTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Backlog = TimeSpan.FromSeconds(5);
    private static readonly LinkDelay Full = new(TimeSpan.Zero, Queued: Backlog, Progress: Backlog);

    [Fact]
    public void A_new_leader_turns_to_a_peer_without_a_backlog()
    {
        var (cluster, leader, lagging) = Found(3);

        AssertQuickCatchUp(cluster, leader, lagging, narrow: [(lagging + 1) % 3]);
    }

    [Fact]
    public void A_new_leader_turns_to_a_peer_that_has_lost_one_answer_long_ago()
    {
        var (cluster, leader, lagging) = Found(3);
        var sound = (lagging + 1) % 3;
        cluster.Drops = (from, _, kind) => from == sound && kind == MessageKind.Learn;
        FallBehind(cluster, leader, lagging);
        cluster.RunUntil(() => cluster[lagging].ChosenUpTo == cluster[leader].ChosenUpTo, Deadline);
        cluster.Drops = static (_, _, _) => false;
        cluster.Run(TimeSpan.FromMinutes(1));

        AssertQuickCatchUp(cluster, leader, lagging, narrow: [(lagging + 2) % 3]);
    }

    /// <summary>Two of five members share a site, and thus its line.</summary>
    [Fact]
    public void A_new_leader_passes_over_two_peers_with_a_backlog()
    {
        var (cluster, leader, lagging) = Found(5);

        AssertQuickCatchUp(cluster, leader, lagging, narrow: [(lagging + 1) % 5, (lagging + 2) % 5]);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    public void A_follower_leaves_a_peer_with_a_backlog_unless_that_is_the_leader(int placesBeforeLeader, int peers)
    {
        var (cluster, leader, _) = Found(3);
        var lagging = (leader + 3 - placesBeforeLeader) % 3;
        var asked = (lagging + 1) % 3;
        cluster.Delays = (from, _, kind) => from == asked && kind == MessageKind.Learn ? Backlog : default;
        FallBehind(cluster, leader, lagging);

        cluster[lagging].SetDelay(cluster.Configuration.Voters[asked], Full, Full);
        cluster.Run(Backlog / 5);

        Assert.Equal(peers, RequestsOf(cluster, lagging).Distinct().Count());
    }

    private static (ReplicaCluster Cluster, int Leader, int Lagging) Found(int count)
    {
        var cluster = new ReplicaCluster(count);
        cluster.RunUntil(() => cluster.Leaders.Count() == 1, Deadline);
        var leader = cluster.Leaders.Single();
        return (cluster, leader, (leader + 1) % count);
    }

    /// <summary>It returns when the replica has sent its first request.</summary>
    private static void FallBehind(ReplicaCluster cluster, int leader, int lagging)
    {
        var drops = cluster.Drops;
        cluster.Drops = (_, to, _) => to == lagging;
        cluster.Propose(leader, "missed");
        cluster.Run(cluster.Options.HeartbeatInterval * 2);
        cluster.Drops = (_, to, kind) => to == lagging && kind != MessageKind.Heartbeat;
        cluster.Sent.Clear();
        cluster.RunUntil(() => RequestsOf(cluster, lagging).Any(), Deadline);
        cluster.Drops = drops;
    }

    private static void AssertQuickCatchUp(ReplicaCluster cluster, int leader, int lagging, int[] narrow)
    {
        cluster.Delays = (from, _, kind) => narrow.Contains(from) && kind == MessageKind.Learn ? Backlog : default;
        FallBehind(cluster, leader, lagging);
        Assert.Equal([narrow[0]], RequestsOf(cluster, lagging));
        var chosen = cluster[leader].ChosenUpTo;
        // The backlog shows only after the election. Otherwise the replica would turn away as a follower.
        cluster.Inject(lagging, (replica, output) => replica.Campaign(cluster.Now, output));
        cluster.RunUntil(() => cluster[lagging].IsLeading, Deadline);
        Assert.True(cluster[lagging].ChosenUpTo < chosen);

        foreach (var peer in narrow)
        {
            cluster[lagging].SetDelay(cluster.Configuration.Voters[peer], Full, Full);
        }
        var time = cluster.RunUntil(() => cluster[lagging].ChosenUpTo >= chosen, Deadline);

        Assert.True(cluster[lagging].IsLeading);
        Assert.InRange(time, TimeSpan.Zero, Backlog / 5);
    }

    private static IEnumerable<int> RequestsOf(ReplicaCluster cluster, int replica) =>
        from sent in cluster.Sent
        where sent.From == replica && sent.Which.Kind == MessageKind.CatchUp
        select cluster.Configuration.PlaceOf(sent.Which.To);
}
