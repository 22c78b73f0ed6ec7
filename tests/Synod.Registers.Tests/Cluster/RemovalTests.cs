using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

public sealed class RemovalTests
{
    private static readonly TimeSpan RemoveAfter = TimeSpan.FromMilliseconds(100);

    private readonly TestCluster _cluster = new(3, new RegisterOptions { RemoveAfter = RemoveAfter });

    private int Held => Enumerable.Range(1, 3).Sum(node => _cluster[node].Count);

    [Fact]
    public void Deleted_registers_disappear_from_all_acceptors()
    {
        for (var i = 0; i < 20; i++)
        {
            _cluster.Change(1 + i % 3, $"key{i}", "set a");
            Assert.Equal("1", _cluster.Change(1 + (i + 1) % 3, $"key{i}", "delete"));
        }
        _cluster.Change(1, "other", "set a");
        _cluster.Run(() => Held == 3);
        Assert.Equal("a", _cluster.Read(2, "other"));
        Assert.Null(_cluster.Read(3, "key1"));
    }

    [Fact]
    public void A_node_that_is_down_delays_only_the_removal()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Kill(3);
        _cluster.Change(1, "key", "delete");
        var deleted = _cluster.Now;
        _cluster.Run(() => _cluster.Now - deleted > RemoveAfter * 5);
        Assert.Null(_cluster.Read(2, "key"));
        Assert.Equal(1, _cluster[1].Count);
        _cluster.Restart(3);
        _cluster.Run(() => Held == 0);
        Assert.Null(_cluster.Read(3, "key"));
    }

    [Checklist("42")]
    [Fact]
    public void Versions_continue_above_those_of_a_removed_register()
    {
        _cluster.Change(1, "key", "set a");
        var first = Version(1);
        _cluster.Change(2, "key", "delete");
        _cluster.Run(() => Held == 0);
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Kill(node);
        }
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Restart(node);
        }
        _cluster.Change(3, "key", "set b");
        Assert.True(Version(2) > first + 1);
    }

    [Fact]
    public void Changes_of_missing_keys_leave_nothing_behind()
    {
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("0", _cluster.Change(1 + i % 3, $"key{i}", "delete"));
        }
        Assert.Equal(60, Held);
        _cluster.Run(() => Held == 0);
        Assert.Equal("a", _cluster.Change(2, "key1", "set a"));
    }

    [Fact]
    public void A_register_that_has_content_again_is_not_removed()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        var deleted = _cluster.Now;
        _cluster.Change(2, "key", "set b");
        _cluster.Run(() => _cluster.Now - deleted > RemoveAfter * 10);
        Assert.Equal("b", _cluster.Read(3, "key"));
    }

    private ulong Version(int node)
    {
        var read = new TestRead("key");
        _cluster[node].Submit(read);
        _cluster.Run(() => read.HasEnded);
        return read.State!.Value.Version;
    }
}
