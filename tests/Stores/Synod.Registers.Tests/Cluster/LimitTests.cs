using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class LimitTests
{
    private static readonly RegisterOptions Small = new()
    {
        KeyBytesMax = 10,
        ChangeBytesMax = 20,
        PayloadBytesMax = 100,
        RequestsMax = 5,
        RequestBytesMax = 60,
    };

    private readonly TestCluster _cluster = new(3, Small);

    [Fact]
    public void A_request_above_a_limit_fails_at_once()
    {
        Assert.Equal(RegisterFailure.TooLarge, _cluster.Begin(1, "a long key!", "set a").Failure);
        Assert.Equal(RegisterFailure.TooLarge, _cluster.Begin(1, "key", "set a very long change").Failure);
    }

    [Fact]
    public void A_register_does_not_grow_above_its_limit()
    {
        var change = _cluster.Begin(1, "key", "big 101");
        _cluster.Run(() => change.HasEnded);
        Assert.Equal(RegisterFailure.TooLarge, change.Failure);
        Assert.Null(_cluster.Read(2, "key"));
        _cluster.Change(1, "key", "big 100");
        Assert.Equal(100, _cluster.Read(2, "key")!.Length);
    }

    [Fact]
    public void Too_many_requests_fail_at_once_and_places_become_free_again()
    {
        for (var round = 0; round < 3; round++)
        {
            var changes = Enumerable.Range(0, 6).Select(i => _cluster.Begin(1, $"k{i}", "set a")).ToList();
            Assert.Equal(RegisterFailure.TooManyRequests, changes[5].Failure);
            _cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
            Assert.All(changes.Take(5), change => Assert.Null(change.Failure));
        }
    }

    [Fact]
    public void Requests_with_too_many_bytes_fail_at_once()
    {
        var changes = Enumerable.Range(0, 4).Select(i => _cluster.Begin(1, $"key{i}", "set aaaaaaaaaaaaaa")).ToList();
        Assert.Equal([null, null, null, RegisterFailure.TooManyRequests], changes.Select(change => change.Failure));
        _cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
        Assert.Equal(0, _cluster[1].RequestsInProgress);
    }

    [Checklist("43")]
    [Fact]
    public void A_change_function_that_throws_changes_nothing_and_stops_no_node()
    {
        var change = _cluster.Begin(1, "key", "throw");
        _cluster.Run(() => change.HasEnded);
        Assert.Equal(RegisterFailure.ChangeFailed, change.Failure);
        Assert.Equal("a", _cluster.Change(2, "key", "set a"));
    }

    [Fact]
    public void Every_request_ends_when_the_node_stops()
    {
        var change = _cluster.Begin(1, "key", "set a");
        _cluster.Step();
        var late = _cluster.Begin(1, "key", "set b");
        _cluster[1].Stop();
        _cluster.Step();
        Assert.Equal(RegisterFailure.NotServing, late.Failure);
        Assert.True(change.HasEnded);
        Assert.Equal(RegisterFailure.NotServing, _cluster.Begin(1, "key", "set c").Failure);
    }

    [Fact]
    public void Long_outcomes_of_all_nodes_together_do_not_make_a_register_too_large()
    {
        var cluster = new TestCluster(3, new RegisterOptions { PayloadBytesMax = 50_000, OutcomeBytesMax = 60_000 });
        var text = new string('x', 40_000);
        // From now on the nodes forward their changes. If their ballots competed, an outcome could be unknown.
        Array.ForEach([1, 2, 3], node => cluster.Change(node, "key", "set " + text));
        var changes = new List<TestChange>();
        for (var i = 0; i < 300; i++)
        {
            changes.Add(cluster.Begin(1 + (i % 3), "key", i % 5 == 0 ? "set " + text : "get"));
            if (i % 20 == 0)
            {
                cluster.Step();
            }
        }
        cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
        Assert.All(changes, change => Assert.Equal((text, null), (change.Outcome, change.Failure)));
    }

    [Fact]
    public void A_change_with_an_outcome_above_the_limit_is_not_done()
    {
        var cluster = new TestCluster(3, new RegisterOptions { OutcomeBytesMax = 10 });
        cluster.Change(1, "key", "set abcdefgh");
        for (var node = 1; node <= 3; node++)
        {
            var change = cluster.Begin(node, "key", "append ijk");
            cluster.Run(() => change.HasEnded);
            Assert.Equal(RegisterFailure.TooLarge, change.Failure);
        }
        Assert.Equal("abcdefgh", cluster.Read(2, "key"));
        Assert.Equal("abcdefghij", cluster.Change(2, "key", "append ij"));
    }

    [Fact]
    public void Requests_time_out_although_the_disk_keeps_the_node_from_taking_them()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        cluster.Change(1, "key", "set a"); // From now on the node may send ballots.
        cluster.StalledDisks.Add(1);
        var changes = new List<TestChange>();
        for (var i = 0; i < 500; i++)
        {
            changes.Add(cluster.Begin(1, $"key{i}", "big 100000"));
            cluster.Step();
        }
        cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
        Assert.Null(changes[0].Failure); // The other nodes are a quorum.
        Assert.Equal(RegisterFailure.NoQuorum, changes[^1].Failure);
    }
}
