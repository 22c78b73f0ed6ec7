using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Scans;

namespace Synod.Registers.Tests.Cluster;

public sealed class CatchUpTests(ITestOutputHelper output)
{
    private static readonly RegisterOptions Options = new() { CatchUpEvery = TimeSpan.FromSeconds(30) };

    [Fact]
    public void A_node_that_was_down_fetches_exactly_what_it_has_missed_and_keeps_it_on_its_disk()
    {
        const int Keys = 5000; // More than two pages.
        var cluster = new TestCluster(options: Options);
        SetAll(cluster, Enumerable.Range(0, Keys), "old");
        cluster.Kill(3);
        SetAll(cluster, [0, 2047, 2048, Keys - 1, Keys, Keys + 1], "new");
        cluster.Restart(3);
        cluster.Run(() => cluster[3].Counters.CatchUps > 0);
        Assert.Equal(6, cluster[3].Counters.CaughtUp);

        // As after synod recover, the node alone is the cluster.
        Array.ForEach([1, 2, 3], cluster.Kill);
        cluster.Restart(3);
        cluster[3].Configure(new Configuration(9, [new NodeId(3)], QuorumSystem.Majority(1)));
        Assert.Equal("old", cluster.Read(3, KeyOf(1)));
        Assert.All([0, 2047, 2048, Keys - 1, Keys, Keys + 1], key => Assert.Equal("new", cluster.Read(3, KeyOf(key))));
    }

    [Fact]
    public void A_missed_long_value_moves_once()
    {
        const int Bytes = 50_000;
        var cluster = new TestCluster(options: Options);
        cluster.Pass(100);
        cluster.Network.Isolate(new NodeId(3));
        cluster.Change(1, "key", $"big {Bytes}");
        var (moved, passes) = (0, cluster[3].Counters.CatchUps);
        cluster.Network.Passes = (_, _, packet) => (moved += packet.Length) > 0;
        cluster.Network.Rejoin(new NodeId(3));
        cluster.Run(() => cluster[3].Counters.CatchUps > passes);
        cluster.Pass(100);
        Assert.Equal(1, moved / Bytes);
        Assert.Single(Enumerable.Range(1, 3).Select(node => AcceptedOf(cluster, node, "key")).Distinct());
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false, 22)]
    [InlineData(true, 170)]
    public void Long_values_behind_short_ones_do_not_move_all_at_once(bool changesMembers, int atOnceMax)
    {
        const int Bytes = 100_000;
        var cluster = new TestCluster(options: changesMembers ? new RegisterOptions() : Options, spares: 1);
        cluster.Network.Isolate(new NodeId(3));
        SetAll(cluster, Enumerable.Range(0, 50), "short");
        Enumerable.Range(50, 250).ToList().ForEach(key => cluster.Change(1, KeyOf(key), $"big {Bytes}"));
        var (moved, filled) = (new Dictionary<Instant, long>(), changesMembers ? 4 : 3);
        cluster.Network.Passes = (_, to, packet) =>
        {
            moved[cluster.Now] = moved.GetValueOrDefault(cluster.Now) + (to.Number == filled ? packet.Length : 0);
            return true;
        };

        if (changesMembers)
        {
            cluster.ChangeMembers(1, 4);
        }
        else
        {
            cluster.Network.Rejoin(new NodeId(3));
        }

        cluster.Run(() => cluster[filled].Count == 300);
        Assert.InRange(moved.Values.Max() / Bytes, 1, atOnceMax);
    }

    [Fact]
    public void A_page_has_the_lengths_of_long_values()
    {
        var entry = new ScanEntry("key"u8.ToArray(), new Ballot(1, new NodeId(1), 1), true) { Length = 5000 };
        var packet = new ByteWriter();
        new ScanPage([entry], IsLast: true).Write(packet);
        var reader = new ByteReader(packet.Memory);
        Assert.Equal(5000, Assert.Single(ScanPage.TryRead(ref reader)!.Entries).Length);
    }

    [Fact]
    public void A_peer_with_an_older_value_does_not_take_it_for_the_one_that_an_Accept_names()
    {
        var cluster = new TestCluster(5, Options);
        cluster.Change(1, "key", "big 2000");
        cluster.Pass(100);
        cluster.Kill(5);
        cluster.Network.Passes = (_, to, _) => to.Number != 4;
        cluster.Change(1, "key", "big 3000");
        var older = AcceptedOf(cluster, 4, "key");
        cluster.Network.Passes = (from, _, _) => from.Number != 4;
        cluster.Restart(5);
        cluster.Run(() => cluster[5].Counters.CatchUps > 0);
        cluster.Pass(100);
        Assert.Equal(older, AcceptedOf(cluster, 4, "key"));
        Assert.Equal(AcceptedOf(cluster, 5, "key"), AcceptedOf(cluster, 3, "key"));
    }

    [Fact]
    public void A_node_without_a_quorum_does_not_claim_to_have_caught_up()
    {
        var cluster = new TestCluster(5, Options);
        Array.ForEach([1, 2, 3, 5], cluster.Kill);
        cluster.Restart(5);
        cluster.Pass(3000);
        Assert.Equal(0, cluster[5].Counters.CatchUps);
        cluster.Restart(1);
        cluster.Run(() => cluster[5].Counters.CatchUps > 0);
    }

    [Fact]
    public void An_answer_from_before_a_partition_does_not_count_after_it()
    {
        var cluster = new TestCluster(5, Options);
        cluster.Kill(5);
        cluster.Network.Passes = (from, to, _) => to.Number != 5 || from.Number == 4;
        cluster.Restart(5);
        cluster.Pass(100);
        NodeId[] absent = [new(3), new(5)];
        Array.ForEach(absent, node => cluster.Network.Isolate(node));
        cluster.Change(1, "key", "set a");

        // Node 3 answers first, and lacks the change too.
        cluster.Network.Passes = (from, to, _) => absent.Contains(from) == absent.Contains(to);
        Array.ForEach(absent, node => cluster.Network.Rejoin(node));
        cluster.Pass(10);
        cluster.Network.Passes = (_, _, _) => true;
        cluster.Run(() => cluster[5].Counters.CatchUps > 0);
        Assert.Equal(1, cluster[5].Count);
    }

    [Fact]
    public void A_node_whose_disk_stalls_does_not_claim_to_have_caught_up()
    {
        var cluster = new TestCluster(options: Options);
        cluster.Kill(3);
        cluster.Change(1, "key", "set a");
        cluster.StalledDisks.Add(3);
        cluster.Restart(3);
        cluster.Pass(7000);
        Assert.Equal(0, cluster[3].Counters.CatchUps);
        cluster.StalledDisks.Clear();
        cluster.Run(() => cluster[3].Counters.CatchUps > 0);
        Assert.Equal(1, cluster[3].Count);
    }

    [Fact]
    public void Packets_that_were_lost_on_a_link_that_stayed_up_are_made_up_for_by_the_next_pass()
    {
        var cluster = new TestCluster(options: Options with { CatchUpEvery = TimeSpan.FromSeconds(2) });
        cluster.Pass(100);
        cluster.Network.Passes = (_, to, _) => to.Number != 3;
        cluster.Change(1, "key", "set a");
        cluster.Network.Passes = (_, _, _) => true;
        Assert.Equal(0, cluster[3].Count);
        cluster.Run(() => cluster[3].Counters.CaughtUp == 1);
    }

    [Fact]
    public void Another_node_completes_a_change_of_members_when_the_disk_of_the_first_one_stalls()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RescanPerSecondMax = 1000 }, spares: 1);
        SetAll(cluster, Enumerable.Range(0, 1000), "kept");
        cluster.ChangeMembers(1, 2, 3, 4);
        int[] nodes = [1, 2, 3, 4];
        cluster.Run(() => nodes.Any(node => cluster[node].Membership.Examined > 0));
        var first = nodes.Single(node => cluster[node].Membership.Examined > 0);
        cluster.StalledDisks.Add(first);
        cluster.Run(() => nodes.All(node => node == first || cluster[node].Membership.IsComplete));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_cost_of_a_pass_follows_the_difference_and_not_the_store()
    {
        var (small, large) = (CostOfPass(keys: 2_000, missed: 10), CostOfPass(keys: 32_000, missed: 10));
        Assert.InRange(large.Bytes, 1, small.Bytes * 2);
        Assert.InRange(large.Examined, 1, small.Examined * 2);
        Assert.InRange(CostOfPass(keys: 2_000, missed: 0).Bytes, 1, 1000);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3, 0)]
    [InlineData(5, 0)]
    [InlineData(3, 10_000)] // An answer has room for only a part of the ranges.
    public void A_pass_fetches_changes_and_deletions_while_clients_write_and_packets_are_lost(int nodes, int padding)
    {
        var (random, cluster) = (new Random(nodes), new TestCluster(nodes, Options));
        var keys = Enumerable.Range(0, padding == 0 ? 3000 : 100)
            .Select(number => KeyOf(number) + new string('x', padding)).ToArray();
        ChangeAll(cluster, keys[..(keys.Length / 2)], "set old");
        cluster.Kill(3);
        ChangeAll(cluster, keys.Where(_ => random.Next(3) == 0), "set new");
        cluster.Kill(nodes == 5 ? 4 : 3); // The peers differ from each other too.
        var deleted = keys[..(keys.Length / 2)].Where(_ => random.Next(10) == 0).ToList();
        ChangeAll(cluster, deleted, "delete");
        var owed = keys.ToDictionary(key => key, key => AcceptedOf(cluster, 1, key));
        (cluster.Network.Passes, cluster.Network.Delay) = ((_, _, _) => random.Next(50) > 0, () => random.Next(3));
        Array.ForEach<int>(nodes == 5 ? [3, 4] : [3], cluster.Restart);
        cluster.Run(() =>
        {
            if (random.Next(20) == 0)
            {
                cluster.Begin(2, keys[random.Next(keys.Length)], "set later");
            }
            return cluster[3].Counters.CatchUps > 0;
        });
        Assert.All(keys, key => Assert.True(AcceptedOf(cluster, 3, key) >= owed[key]
            || (deleted.Contains(key) && AcceptedOf(cluster, 3, key).IsNone)));
        Assert.Empty(cluster.Network.Refusals);
    }

    [Fact]
    public void A_node_lists_all_keys_if_too_many_share_the_finest_range()
    {
        const string Keys =
            "00ed77c5 01819088 025528bf 028b1a53 02c2244a 039f3eec 044ed7c5 04de2712 0745c28e 0839d4fb 08d63ef4 "
            + "08f5c0aa 0916e765 095f0948 0a665052 0b878b89 112924cd 132c6e20 162aa8e7 196cc4d7 1bc2ab67 1d79bae4 "
            + "1de87b97 1e31c25a 1e9adbca 1f8d1a08 208cea69 25182529 25736a85 257719d6 28190422 2890e1e0 289d46cc";
        var cluster = new TestCluster(options: Options);
        SetAll(cluster, Enumerable.Range(0, 3000), "old");
        cluster.Kill(3);
        SetAll(cluster, [0, 2014, 2015, 3000], "new"); // The first page ends between the two in the middle.
        ChangeAll(cluster, Keys.Split(' '), "set a");
        Assert.False(cluster[1].Table.Digests.TryList(new Repair.HashRange(0x1000000), []));
        cluster.Restart(3);
        cluster.Run(() => cluster[3].Counters.CatchUps > 0);
        Assert.Equal(33 + 4, cluster[3].Counters.CaughtUp);
    }

    /// <summary>The bytes from and to a node that returns, and the digests and registers that all nodes read.</summary>
    private (long Bytes, long Examined) CostOfPass(int keys, int missed)
    {
        var cluster = new TestCluster(options: Options);
        SetAll(cluster, Enumerable.Range(0, keys), "old");
        cluster.Kill(3);
        SetAll(cluster, Enumerable.Range(0, missed), "new");
        var (bytes, before) = (0L, cluster[1].Table.Digests.Examined + cluster[2].Table.Digests.Examined);
        cluster.Network.Passes = (from, to, packet) =>
        {
            bytes += from.Number == 3 || to.Number == 3 ? packet.Length : 0;
            return true;
        };
        cluster.Restart(3);
        cluster.Run(() => cluster[3].Counters.CatchUps > 0);
        Assert.Equal(missed, cluster[3].Counters.CaughtUp);
        var examined = Enumerable.Range(1, 3).Sum(node => cluster[node].Table.Digests.Examined) - before;
        output.WriteLine($"{keys} keys, {missed} missed: {bytes} bytes, {examined} examined");
        return (bytes, examined);
    }

    private static Ballot AcceptedOf(TestCluster cluster, int node, string key) =>
        cluster[node].Table.Find(System.Text.Encoding.UTF8.GetBytes(key)).AcceptedBallot;

    private static string KeyOf(int number) => $"key{number:D5}";

    private static void SetAll(TestCluster cluster, IEnumerable<int> keys, string value) =>
        ChangeAll(cluster, keys.Select(KeyOf), $"set {value}");

    private static void ChangeAll(TestCluster cluster, IEnumerable<string> keys, string change)
    {
        var changes = keys.Select(key => cluster.Begin(1, key, change)).ToList();
        cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
        Assert.All(changes, change => Assert.Null(change.Failure));
        cluster.Pass(10);
    }
}
