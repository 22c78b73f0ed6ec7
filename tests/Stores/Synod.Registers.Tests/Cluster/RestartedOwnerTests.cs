using Synod.Paxos;
using Synod.Registers.Expiry;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Node 3 has restarted, and does not know the time of day yet. The others compete for many keys.</summary>
public sealed class RestartedOwnerTests
{
    private readonly TestCluster _cluster;
    private int? _nodeWithoutTime;

    public RestartedOwnerTests()
    {
        _cluster = new TestCluster(dates: node => new ExpiryDates(() => TimeAt(node), static () => true));
        Compete();
        _cluster.Kill(3);
        _nodeWithoutTime = 3;
        _cluster.Restart(3);
        _cluster.Pass(10);
    }

    [Fact]
    public void It_delays_no_transaction_of_the_others()
    {
        var began = _cluster.Now;

        Compete();

        Assert.InRange((_cluster.Now - began).TotalMilliseconds, 1, 500);
    }

    [Fact]
    public void It_owns_keys_again_when_it_knows_the_time()
    {
        _nodeWithoutTime = null;
        _cluster.Pass(1100);
        var before = _cluster[3].Counters.Rounds;

        Compete();

        Assert.InRange(_cluster[3].Counters.Rounds - before, 10, long.MaxValue);
    }

    [Fact]
    public void It_removes_its_share_of_the_tombstones_that_it_has_recovered()
    {
        for (var i = 0; i < 12; i++)
        {
            _cluster.Change(1, $"gone{i}", "set x");
            _cluster.Change(1, $"gone{i}", "delete");
        }

        _cluster.Pass(10);
        _cluster.Kill(3);
        _cluster.Restart(3);
        _cluster.Pass(1000);

        Assert.InRange(_cluster[3].Counters.Removed, 1, 12);
    }

    private void Compete()
    {
        List<TestChanges> all = [];
        for (var i = 0; i < 64; i++)
        {
            all.Add(new TestChanges("append x", $"a{i / 8}", $"b{i / 8}"));
            _cluster[1 + (i % 2)].Submit(all[^1]);
        }

        _cluster.Run(() => all.TrueForAll(static each => each.HasEnded));
        Assert.All(all, static each => Assert.Null(each.Failure));
    }

    private TimeBounds? TimeAt(int node)
    {
        var now = 1_800_000_000_000 + (long)(_cluster.Now - default(Instant)).TotalMilliseconds;
        return node == _nodeWithoutTime ? null : new TimeBounds(now, now + 1);
    }
}
