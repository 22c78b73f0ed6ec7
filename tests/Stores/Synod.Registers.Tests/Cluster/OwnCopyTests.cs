using Synod.Paxos;
using Synod.Registers.Copies;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A node answers from its own registers only what a read of a quorum would have shown.</summary>
public sealed class OwnCopyTests
{
    private const int Keys = 200;

    private TestCluster _cluster = new TestCluster(spares: 1).Filled(Keys);

    [Fact]
    public void Counts_marked_keys_and_walks_cost_the_same_at_ten_times_the_size()
    {
        var small = CostsAt(Keys);
        _cluster.Filled(10 * Keys);
        Assert.Equal(small, CostsAt(10 * Keys));

        long[] CostsAt(int keys)
        {
            var examined = _cluster[2].Table.Digests.Examined;
            var walk = new CopyWalk();
            return
            [
                _cluster.BytesOf(() => Assert.Equal(keys, Count(2))),
                _cluster.BytesOf(() => Assert.Empty(List(2, new MarkedKeys()))),
                _cluster.BytesOf(() => Assert.Equal(keys, List(2, walk).Count(key => Read(2, key, walk) == "a"))),
                _cluster[2].Table.Digests.Examined - examined,
            ];
        }
    }

    [Fact]
    public void A_node_that_has_missed_changes_reads_only_those()
    {
        _cluster.Without(3, () =>
        {
            _cluster.Change(1, "new1", "set marked");
            _cluster.Change(1, "new2", "set a");
            _cluster.Change(1, "key:00000001", "delete");
            _cluster.Change(1, "key:00000002", "set marked");
        });
        var walk = new CopyWalk();

        Assert.Equal(Keys + 1, Count(3));
        Assert.Equal(4, _cluster[3].Counters.Reads);
        Assert.Equal(["key:00000002", "new1", "new2"], List(3, new MarkedKeys()));
        Assert.Equal(_cluster.Scan(1, ""), List(3, walk));
        Assert.Equal("marked", Read(3, "key:00000002", walk));
    }

    [Fact]
    public void Many_counts_do_not_multiply_the_reads_of_one_comparison()
    {
        const int Missed = 2000;
        _cluster.Without(3, () => _cluster.Filled(Missed, "set b"));

        var scans = Enumerable.Range(0, 20).Select(_ => Begin(3, new KeyTally())).ToList();
        _cluster.Run(() => scans.TrueForAll(static scan => scan.HasEnded));

        var whole = scans.FindAll(static scan => scan.Next is null);
        Assert.All(scans, static scan => Assert.Null(scan.Failure));
        Assert.All(whole, static scan => Assert.Equal(Missed, scan.Keys!.Length));
        Assert.InRange(whole.Count * Missed, Missed, 32_768);
    }

    /// <summary>A compare-and-set relies on it.</summary>
    [Fact]
    public void A_walk_shows_the_version_of_an_ordinary_read()
    {
        _cluster.Change(1, "key:00000001", "set b");
        _cluster.Pass(20);
        var walk = new CopyWalk();
        List(3, walk);
        var read = new TestRead("key:00000001");
        _cluster[3].Submit(read);
        _cluster.Run(() => read.HasEnded);
        Assert.Equal(read.State!.Value.Version, walk.TryRead(read.Key)?.Version);
    }

    [Fact]
    public void A_restarted_node_knows_its_counts_and_marks()
    {
        _cluster.Filled(70, "ttl 100000 marked").Filled(3, "delete");
        Assert.Equal(67, List(1, new MarkedKeys()).Count);
        _cluster.Kill(3);
        _cluster.Restart(3);
        var tally = new KeyTally();

        Assert.Empty(List(3, tally));
        Assert.Equal(new KeyCount(Keys - 3, 67), tally.Unlisted![0]);
        Assert.Equal(List(1, new MarkedKeys()), List(3, new MarkedKeys()));
    }

    [Fact]
    public void A_value_that_only_this_node_holds_is_not_confirmed()
    {
        AcceptOnlyAt3("new", "set b");
        var tally = new KeyTally();
        List(3, tally);
        Assert.Equal(Keys, tally.Unlisted![0].Keys);
    }

    [Fact]
    public void A_value_that_arrives_after_the_comparison_is_not_confirmed()
    {
        var walk = new CopyWalk();
        List(3, walk);
        Assert.NotNull(walk.TryRead("key:00000001"u8.ToArray()));
        AcceptOnlyAt3("key:00000001", "set b");
        Assert.Null(walk.TryRead("key:00000001"u8.ToArray()));
    }

    [Fact]
    public void A_value_that_arrives_during_the_comparison_is_not_confirmed()
    {
        _cluster.StalledDisks.Add(3);
        _cluster.Change(1, "key:00000001", "set b");
        var tally = new KeyTally();
        var scan = Begin(3, tally);
        _cluster.Pass(20);
        AcceptOnlyAt3("new", "set b");
        _cluster.StalledDisks.Clear();
        _cluster.Run(() => scan.HasEnded);
        Assert.Equal(Keys, tally.Unlisted![0].Keys);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Equal_values_count_only_when_they_are_durable(int stalled)
    {
        _cluster.Kill(3);
        _cluster.StalledDisks.Add(stalled);
        _cluster.Begin(1, "new", "set a");
        _cluster.Pass(20);
        var scan = Begin(1, new KeyTally());
        _cluster.Pass(100);
        Assert.False(scan.HasEnded);
        _cluster.StalledDisks.Clear();
        _cluster.Run(() => scan.HasEnded, stepsMax: 20);
    }

    [Fact]
    public void A_count_does_not_join_a_comparison_that_has_begun()
    {
        _cluster.StalledDisks.Add(3);
        _cluster.Change(1, "key:00000001", "set b");
        Begin(3, new KeyTally());
        _cluster.Pass(20);
        _cluster.Without(3, () => _cluster.Change(1, "new", "set a"));
        _cluster.StalledDisks.Clear();
        Assert.Equal(Keys + 1, Count(3));
    }

    [Fact]
    public void The_keys_of_a_committed_transaction_count_before_they_are_applied()
    {
        var changes = new TestChanges("set a", "new1", "new2", "new3");
        _cluster.Network.Passes = (from, _, _) => from.Number != 1 || !changes.HasEnded;
        _cluster[1].Submit(changes);
        _cluster.Run(() => changes.HasEnded);
        Assert.Equal(Keys + 3, Count(2));
    }

    [Fact]
    public void A_count_walks_if_its_comparison_gets_no_answer()
    {
        _cluster.Network.Passes = static (_, _, packet) => Costs.FirstKindOf(packet) != MessageKind.Confirmed;
        Assert.Equal(Keys, Count(1));
    }

    [Fact]
    public void A_count_that_begins_again_under_new_members_counts_each_key_once()
    {
        _cluster.Without(3, () => _cluster.Change(1, "new", "set a"));
        var tally = new KeyTally();
        var scan = new TestScan("", "", 1000) { Shortcut = tally };
        _cluster[3].Submit(scan);
        _cluster.Run(() => tally.Unlisted is not null);
        _cluster.ChangeMembers(1, 2, 3, 4);
        _cluster.Run(() => scan.HasEnded);
        Assert.Equal(Keys + 1, scan.Keys!.Length + (tally.Unlisted?[0].Keys ?? 0));
    }

    [Fact]
    public void A_single_node_confirms_its_own_copy()
    {
        _cluster = new TestCluster(1).Filled(5);
        Assert.Empty(List(1, new KeyTally()));
        Assert.Equal(5, Count(1));
    }

    /// <summary>The proposer of a conditional Accept takes it only after the answer of a peer.</summary>
    private void AcceptOnlyAt3(string key, string change)
    {
        _cluster.Network.Passes = static (_, to, _) => to.Number == 3;
        _cluster.Begin(1, key, change);
        _cluster.Pass(10);
        _cluster.Kill(1);
        _cluster.Network.Passes = static (_, _, _) => true;
    }

    private TestScan Begin(int node, ScanShortcut? shortcut, string from = "")
    {
        var scan = new TestScan("", from, 64) { Shortcut = shortcut };
        _cluster[node].Submit(scan);
        return scan;
    }

    private long Count(int node)
    {
        var tally = new KeyTally();
        return List(node, tally).Count + (tally.Unlisted?[0].Keys ?? 0);
    }

    private List<string> List(int node, ScanShortcut shortcut)
    {
        List<string> keys = [];
        for (var from = ""; from is not null;)
        {
            var scan = Begin(node, shortcut is KeyTally && from.Length > 0 ? null : shortcut, from);
            _cluster.Run(() => scan.HasEnded);
            Assert.Null(scan.Failure);
            keys.AddRange(scan.Keys!);
            from = scan.Next;
        }
        return keys;
    }

    private string? Read(int node, string key, CopyWalk walk)
    {
        var read = new TestRead(key) { Walk = walk };
        _cluster[node].Submit(read);
        _cluster.Run(() => read.HasEnded);
        return read.Text;
    }
}
