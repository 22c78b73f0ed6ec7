using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

public sealed class ExpiryTests
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(50);

    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_register_expires_after_its_time_to_live_and_not_before()
    {
        var began = _cluster.Now;
        _cluster.Change(1, "key", "ttl 500 a");
        while (_cluster.Read(1 + (int)(_cluster.Now.Nanoseconds / 1_000_000 % 3), "key") is not null)
        {
            _cluster.Step();
        }
        Assert.InRange(_cluster.Now - began, TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(505) + Latency);
        Assert.Empty(_cluster.Scan(1, ""));
    }

    [Fact]
    public void Registers_expire_although_nobody_reads_them()
    {
        _cluster.Change(1, "a", "ttl 100 x");
        _cluster.Change(2, "b", "ttl 100 x");
        _cluster.Run(() => _cluster.Now >= new Instant(3_000_000_000));
        _cluster.Network.Passes = static (_, _, _) => false; // Only what the acceptors hold counts now.
        for (var node = 1; node <= 3; node++)
        {
            Assert.True(_cluster[node].Counters.Rounds > 0 || node == 3);
        }
        _cluster.Network.Passes = static (_, _, _) => true;
        Assert.Empty(_cluster.Scan(3, ""));
    }

    [Fact]
    public void Many_registers_that_expire_together_are_removed_in_groups()
    {
        var changes = Enumerable.Range(0, 3000).Select(i => _cluster.Begin(1 + (i % 3), $"key{i}", "ttl 1000 x")).ToList();
        _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
        var most = 0L;
        for (var step = 0; step < 2000; step++)
        {
            var before = Enumerable.Range(1, 3).Select(node => _cluster[node].Counters.Rounds).ToArray();
            _cluster.Step();
            most = Enumerable.Range(1, 3).Max(node => Math.Max(most, _cluster[node].Counters.Rounds - before[node - 1]));
        }
        Assert.InRange(most, 100, 256);
        Assert.Empty(_cluster.Scan(1, "", 1000));
    }

    [Fact]
    public void A_change_that_keeps_the_time_to_live_does_not_extend_it()
    {
        var began = _cluster.Now;
        _cluster.Change(1, "key", "ttl 500 a");
        _cluster.Run(() => _cluster.Now - began > TimeSpan.FromMilliseconds(300));
        Assert.Equal("ab", _cluster.Change(2, "key", "append b"));
        _cluster.Run(() => _cluster.Now - began > TimeSpan.FromMilliseconds(505) + Latency);
        Assert.Null(_cluster.Read(3, "key"));
    }

    [Fact]
    public void A_new_time_to_live_replaces_the_old_one()
    {
        var began = _cluster.Now;
        _cluster.Change(1, "key", "ttl 200 a");
        _cluster.Change(2, "key", "ttl 1000 b");
        _cluster.Change(3, "other", "ttl 200 a");
        _cluster.Change(1, "other", "set b");
        _cluster.Run(() => _cluster.Now - began > TimeSpan.FromMilliseconds(700));
        Assert.Equal("b", _cluster.Read(1, "key"));
        Assert.Equal("b", _cluster.Read(1, "other"));
        _cluster.Run(() => _cluster.Now - began > TimeSpan.FromMilliseconds(1100));
        Assert.Null(_cluster.Read(2, "key"));
        Assert.Equal("b", _cluster.Read(2, "other"));
    }

    /// <summary>Such a time once stopped every node, and each of them again when it started.</summary>
    [Theory]
    [InlineData(long.MaxValue / TimeSpan.TicksPerMillisecond)]
    [InlineData(1L << 49)]
    [InlineData(600L * 366 * 24 * 3600 * 1000)]
    [InlineData(292L * 366 * 24 * 3600 * 1000)]
    public void The_longest_times_to_live_work(long milliseconds)
    {
        _cluster.Change(1, "key", $"ttl {milliseconds} a");
        Assert.Equal("a", _cluster.Read(2, "key"));
        RestartAll(1);
        Assert.Equal("a", _cluster.Read(3, "key"));
        var rounds = _cluster[1].Counters.Rounds;
        _cluster.Run(() => _cluster.Now >= new Instant(9_000_000_000));
        Assert.Equal(rounds, _cluster[1].Counters.Rounds); // No node tries to remove it.
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(0)]
    [InlineData(3)]
    public void The_time_to_live_goes_on_when_all_nodes_restart(int secondsDown)
    {
        var began = _cluster.Now;
        _cluster.Change(1, "key", "ttl 60000 a");
        _cluster.Change(1, "long", "ttl 100000 a");
        _cluster.Run(() => _cluster.Now - began > TimeSpan.FromSeconds(50));
        RestartAll(secondsDown);
        RestartAll(0);
        // Not earlier than promised, and later only by the time between two records and the time without nodes.
        var due = began + TimeSpan.FromSeconds(60);
        _cluster.Run(() => _cluster.Now > due);
        Assert.Equal("a", _cluster.Read(2, "key"));
        due += TimeSpan.FromSeconds(2 * 10 + secondsDown + 1);
        _cluster.Run(() => _cluster.Now > due);
        Assert.Null(_cluster.Read(2, "key"));
        Assert.Equal("a", _cluster.Read(2, "long"));
    }

    private void RestartAll(int secondsDown)
    {
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Kill(node);
        }
        var killed = _cluster.Now;
        _cluster.Run(() => _cluster.Now - killed >= TimeSpan.FromSeconds(secondsDown));
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Restart(node);
        }
    }

    /// <summary>
    /// Node 1 proposes a short time to live, but nobody else accepts it. The next change of another node gets the same
    /// version. Node 1 must not apply the short time to it.
    /// </summary>
    [Fact]
    public void A_time_to_live_that_was_never_chosen_does_not_count_for_another_change()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RequestTimeout = TimeSpan.FromMilliseconds(100) });
        cluster.Network.Passes = static (from, _, packet) => from != new NodeId(1)
            || (MessageKind)packet.Span[RegisterPacketHeader.Length] != MessageKind.Accept;
        var (first, second) = (cluster.Begin(1, "key", "set x"), cluster.Begin(1, "key", "ttl 20 y"));
        cluster.Run(() => cluster[1].Counters.Rounds > 0 || cluster.Now > new Instant(1_020_000_000));
        cluster.Network.Isolate(new NodeId(1), silently: true);
        cluster.Change(2, "key", "ttl 5000 z");
        cluster.Run(() => first.HasEnded && second.HasEnded);
        cluster.Network.Passes = static (_, _, _) => true;
        cluster.Network.Rejoin(new NodeId(1));
        Assert.Equal("z!", cluster.Change(2, "key", "append !"));
        var began = cluster.Now;
        cluster.Run(() => cluster.Now - began > TimeSpan.FromSeconds(1));
        Assert.Equal("z!", cluster.Read(1, "key"));
    }

    /// <summary>Only node 3 accepts the first attempt. The second one sees another value, and sets a longer time.</summary>
    [Fact]
    public void A_time_to_live_that_was_never_chosen_does_not_count_for_the_next_attempt_of_its_change()
    {
        _cluster.Change(3, "key", "set x");
        _cluster.Network.Isolate(new NodeId(3));
        var ban = _cluster.Begin(3, "key", "ban");
        _cluster.Pass(10);
        _cluster.Change(1, "key", "big 50");
        _cluster.Network.Rejoin(new NodeId(3));
        _cluster.Run(() => ban.HasEnded);
        Assert.Equal(50, ban.Outcome!.Length);
        _cluster.Pass(4500);
        Assert.NotNull(_cluster.Read(3, "key"));
        _cluster.Pass(1000);
        Assert.Null(_cluster.Read(3, "key"));
    }
}
