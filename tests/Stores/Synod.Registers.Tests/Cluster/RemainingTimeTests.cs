using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A node reports no more time than remains, and not much less, however late it has learned of a value.</summary>
public sealed class RemainingTimeTests
{
    private const int TimeToLive = 2000;

    /// <summary>The allowance for the drift of clocks, and the time of a few rounds.</summary>
    private const int Tolerance = 100;

    private readonly TestCluster _cluster = new();

    public static TheoryData<bool, bool> Ways => new() { { true, true }, { true, false }, { false, true }, { false, false } };

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_node_that_was_down_during_the_change(bool isRead, bool proposerDies)
    {
        _cluster.Kill(3);
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Restart(3);
        _cluster.Pass(1500);
        if (proposerDies)
        {
            _cluster.Kill(1);
        }
        AssertTrueTime(3, isRead, expected: 500);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_node_that_was_down_after_the_change(bool isRead, bool proposerDies)
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        _cluster.Kill(3);
        _cluster.Pass(1500);
        _cluster.Restart(3);
        if (proposerDies)
        {
            _cluster.Kill(1);
        }
        AssertTrueTime(3, isRead, expected: 500);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_got_the_change_late(bool isRead)
    {
        var held = new List<(NodeId From, byte[] Packet)>();
        _cluster.Network.Passes = (from, to, packet) =>
        {
            held.AddRange(to == new NodeId(3) ? [(from, packet.ToArray())] : []);
            return to != new NodeId(3);
        };
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(1500);
        _cluster.Network.Passes = static (_, _, _) => true;
        held.ForEach(late => _cluster.Network.Forge(late.From, new NodeId(3), late.Packet));
        _cluster.Pass(10);
        AssertTrueTime(3, isRead, expected: 500);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public void A_proposer_whose_clock_has_stopped(bool isRead, bool isNoticed)
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        _cluster.Suspend(1, 1500, isNoticed);
        AssertTrueTime(1, isRead, expected: 500);
    }

    /// <summary>Node 3 has counted as little as the proposer, so the comparison with it shows nothing.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_proposer_whose_clock_has_stopped_while_its_peer_was_down(bool isRead)
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        _cluster.Kill(3);
        _cluster.Suspend(1, 1500, isNoticed: true);
        _cluster.Restart(3);
        _cluster.Network.Isolate(new NodeId(2));
        AssertTrueTime(1, isRead, expected: TimeToLive, then: () => _cluster.Network.Rejoin(new NodeId(2)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_time_to_live_that_arrives_during_a_delayed_turn_counts_from_its_arrival(int delayed)
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        Instant asked = default;
        _cluster.DelayTurn(delayed, () =>
        {
            _cluster.Pass(1500);
            asked = _cluster.Now;
            _cluster.Begin(1, "key", $"ttl {TimeToLive} b");
            _cluster.Pass(10);
        });
        _cluster.Run(() => _cluster.Read(delayed, "key") is null);
        Assert.InRange((_cluster.Now - asked).TotalMilliseconds, TimeToLive, TimeToLive + Tolerance);
    }

    /// <summary>Nodes 2 and 3 have not counted their time without a process. Node 1 must not be earlier than they say.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_reported_time_binds_a_node_that_was_cut_off(bool isRead)
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        _cluster.Kill(2);
        _cluster.Kill(3);
        _cluster.Pass(1500);
        _cluster.Restart(2);
        _cluster.Restart(3);
        _cluster.Network.Isolate(new NodeId(1));
        AssertTrueTime(3, isRead, expected: TimeToLive, then: () => _cluster.Network.Rejoin(new NodeId(1)));
    }

    [Fact]
    public void Asking_all_nodes_all_the_time_writes_nothing_and_does_not_extend_the_time()
    {
        var began = _cluster.Now;
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        for (var i = 0; _cluster.Now - began < TimeSpan.FromMilliseconds(TimeToLive - Tolerance); i++)
        {
            Remaining(1 + (i % 3), isRead: true);
        }
        Assert.Equal(1, Enumerable.Range(1, 3).Sum(node => _cluster[node].Counters.Rounds));
        _cluster.Pass(2 * Tolerance);
        Assert.Null(_cluster.Read(2, "key"));
    }

    /// <summary>Node 3 answers first and has no bound, so nodes 1 and 2 would restart the time in turns.</summary>
    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void Asking_two_distant_nodes_in_turns_does_not_keep_the_register_alive(bool isRead, bool isCut)
    {
        var isDistant = false;
        _cluster.Network.Passes = (from, to, _) => !((isDistant = from.Number + to.Number == 3) && isCut);
        _cluster.Network.Delay = () => isDistant ? 2 : 0;
        var began = _cluster.Now;
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        for (var i = 1; _cluster.Now - began < TimeSpan.FromMilliseconds(TimeToLive - Tolerance); i++)
        {
            Remaining(1 + (i % 2), isRead);
        }
        _cluster.Run(() => _cluster.Read(3, "key") is null);
        Assert.InRange((_cluster.Now - began).TotalMilliseconds, TimeToLive, TimeToLive + Tolerance);
    }

    [Fact]
    public void After_a_restart_of_all_nodes_the_time_is_known_without_a_write()
    {
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(10);
        foreach (var node in (int[])[1, 2, 3])
        {
            _cluster.Kill(node);
            _cluster.Restart(node);
        }
        Assert.InRange(Remaining(2, isRead: true), TimeToLive - Tolerance, TimeToLive);
        Assert.Equal(0, _cluster[2].Counters.Rounds);
    }

    private void AssertTrueTime(int node, bool isRead, int expected, Action? then = null)
    {
        var asked = _cluster.Now;
        var remaining = Remaining(node, isRead);
        then?.Invoke();
        Assert.InRange(remaining, expected - Tolerance, expected + Tolerance);
        _cluster.Run(() => _cluster.Read(2, "key") is null);
        Assert.InRange((_cluster.Now - asked).TotalMilliseconds, remaining, remaining + Tolerance);
    }

    private long Remaining(int node, bool isRead)
    {
        if (!isRead)
        {
            return long.Parse(_cluster.Change(node, "key", "left")!, null);
        }
        var read = new TestRead("key");
        _cluster[node].Submit(read);
        _cluster.Run(() => read.HasEnded);
        return (long)read.State!.Value.TimeToLive.GetValueOrDefault().TotalMilliseconds;
    }
}
