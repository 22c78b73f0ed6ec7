using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class ChangeTests
{
    private readonly TestCluster _cluster = new();

    [Fact]
    public void Every_node_changes_and_reads_every_register()
    {
        for (var node = 1; node <= 3; node++)
        {
            Assert.Equal($"{node}", _cluster.Change(node, $"key{node}", $"set {node}"));
        }
        for (var node = 1; node <= 3; node++)
        {
            for (var key = 1; key <= 3; key++)
            {
                Assert.Equal($"{key}", _cluster.Read(node, $"key{key}"));
            }
            Assert.Null(_cluster.Read(node, "none"));
        }
    }

    [Fact]
    public void Changes_through_different_nodes_follow_each_other()
    {
        var text = "";
        for (var i = 0; i < 30; i++)
        {
            text += i % 10;
            Assert.Equal(text, _cluster.Change(1 + i % 3, "key", $"append {i % 10}"));
        }
    }

    [Fact]
    public void Concurrent_changes_of_all_nodes_happen_once_each()
    {
        var changes = new List<TestChange>();
        for (var i = 0; i < 300; i++)
        {
            changes.Add(_cluster.Begin(1 + i % 3, "key", $"append {(char)('a' + i % 26)}"));
            if (i % 7 == 0)
            {
                _cluster.Step();
            }
        }
        _cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
        Assert.All(changes, change => Assert.Null(change.Failure));
        Assert.Equal(300, _cluster.Read(1, "key")!.Length);
    }

    [Fact]
    public void The_others_continue_at_once_when_a_node_dies()
    {
        _cluster.Change(3, "key", "set a");
        _cluster.Kill(3);
        var began = _cluster.Now;
        Assert.Equal("ab", _cluster.Change(1, "key", "append b"));
        Assert.Equal("abc", _cluster.Change(2, "key", "append c"));
        Assert.True(_cluster.Now - began < TimeSpan.FromMilliseconds(100));
        _cluster.Restart(3);
        Assert.Equal("abcd", _cluster.Change(3, "key", "append d"));
    }

    [Fact]
    public void Acknowledged_changes_survive_the_end_of_all_processes()
    {
        for (var i = 0; i < 20; i++)
        {
            _cluster.Change(1 + i % 3, $"key{i}", $"set {i}");
        }
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Kill(node);
        }
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Restart(node);
        }
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal($"{i}", _cluster.Read(1 + (i + 1) % 3, $"key{i}"));
        }
    }

    [Fact]
    public void Without_a_quorum_a_change_that_was_not_proposed_has_surely_not_happened()
    {
        _cluster.Network.Isolate(new NodeId(1));
        var change = _cluster.Begin(1, "key", "set a");
        _cluster.Run(() => change.HasEnded);
        Assert.Equal(RegisterFailure.NoQuorum, change.Failure);
    }

    [Fact]
    public void A_silent_node_delays_changes_and_reads_briefly()
    {
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => $"key{i}")];
        foreach (var key in keys)
        {
            _cluster.Change(1, key, "set a");
            _cluster.Change(2, key, "set b"); // From now on several nodes change the key, so changes are forwarded.
            _cluster.Change(3, key, "set c");
        }
        _cluster.Network.Isolate(new NodeId(2), silently: true);
        var longest = TimeSpan.Zero;
        foreach (var key in keys)
        {
            var began = _cluster.Now;
            Assert.Equal("c", _cluster.Read(1, key));
            Assert.Equal("cd", _cluster.Change(3, key, "append d"));
            Assert.Equal("cde", _cluster.Change(1, key, "append e"));
            longest = _cluster.Now - began > longest ? _cluster.Now - began : longest;
        }
        Assert.True(longest < TimeSpan.FromMilliseconds(150), $"{longest}");
    }

    [Fact]
    public void Changes_of_one_node_need_one_round_trip()
    {
        for (var i = 0; i < 10; i++)
        {
            _cluster.Change(1, "key", "append a");
        }
        Assert.Equal((10, 9), (_cluster[1].Counters.Rounds, _cluster[1].Counters.RoundsPrepared));
    }

    [Fact]
    public void Thousands_of_registers_keep_their_prepared_ballots()
    {
        const int Keys = 3000;
        for (var pass = 0; pass < 2; pass++)
        {
            var changes = Enumerable.Range(0, Keys).Select(i => _cluster.Begin(1, $"key{i}", "set a")).ToList();
            _cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
        }
        Assert.Equal(Keys, _cluster[1].Counters.RoundsPrepared);
    }

    [Fact]
    public void Changes_that_wait_share_a_round()
    {
        var changes = Enumerable.Range(0, 100).Select(_ => _cluster.Begin(1, "key", "append a")).ToList();
        _cluster.Run(() => changes.TrueForAll(change => change.HasEnded));
        Assert.Equal(1, _cluster[1].Counters.Rounds);
        Assert.Equal(100, _cluster.Read(2, "key")!.Length);
    }

    [Fact]
    public void A_malformed_packet_changes_nothing_and_its_sender_is_refused()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Network.Forge(new NodeId(2), new NodeId(1), [8, 1, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 99]);
        _cluster.Step();
        Assert.Equal(
            [(new NodeId(1), new NodeId(2))], _cluster.Network.Refusals.Select(refusal => (refusal.By, refusal.Peer)));
        Assert.Equal("a", _cluster.Read(1, "key"));
    }

    [Fact]
    public void A_packet_of_another_configuration_does_not_count()
    {
        _cluster.Network.Forge(new NodeId(2), new NodeId(1), [8, 1, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 99]);
        _cluster.Step();
        Assert.Empty(_cluster.Network.Refusals);
        Assert.Equal(1, _cluster[1].Counters.PacketsRefused);
    }
}
