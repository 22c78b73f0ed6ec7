using Synod.Paxos;
using Synod.Registers.Expiry;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A node has a time to live of an earlier format, and is down while the others give it a date.</summary>
public sealed class MissedDateTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(static number => $"key-{number}")];

    private readonly TestCluster _cluster;
    private readonly bool _isGateOpen;

    /// <summary>Nodes learn the clocks of a majority one after the other.</summary>
    private readonly int _nodeWithoutTime;

    public MissedDateTests()
    {
        _cluster = new TestCluster(dates: node => new ExpiryDates(() => TimeAt(node), () => _isGateOpen));
        Array.ForEach(Keys, key => _cluster.Change(1, key, "ttl 10000 a"));
        _cluster.Pass(100);
        _cluster.Kill(3);
        _isGateOpen = true;
        _cluster.Pass(3500);
        _cluster.Kill(1);
        _cluster.Kill(2);
        _cluster.Skip(20_000);
        _nodeWithoutTime = 2;
        _cluster.Restart(2);
        _cluster.Restart(3);
    }

    [Fact]
    public void Its_reads_find_no_key_that_has_ended_during_a_stop()
    {
        var reads = Array.ConvertAll(Keys, static key => new TestRead(key, readsTimeToLive: false));
        Array.ForEach(reads, _cluster[3].Submit);
        _cluster.Run(() => reads.All(static read => read.HasEnded));

        Assert.All(reads, static read => Assert.True(read is { Failure: null, Text: null }));
    }

    [Fact]
    public void Its_changes_renew_no_key_that_has_ended_during_a_stop()
    {
        var changes = Array.ConvertAll(Keys, key => _cluster.Begin(3, key, "append b"));
        _cluster.Run(() => changes.All(static change => change.HasEnded));

        Assert.All(changes, static change => Assert.Equal("b", change.Outcome));
    }

    private TimeBounds? TimeAt(int node)
    {
        var now = 1_800_000_000_000 + (long)(_cluster.Now - default(Instant)).TotalMilliseconds;
        return node == _nodeWithoutTime ? null : new TimeBounds(now, now + 1);
    }
}
