using Synod.Paxos;
using Synod.Registers.Deletion;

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

    [Fact]
    public void Members_that_restart_more_often_than_a_tombstone_waits_remove_it()
    {
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        for (var restart = 0; restart < 3; restart++)
        {
            _cluster.Pass((int)RemoveAfter.TotalMilliseconds / 4);
            Array.ForEach([1, 2, 3], _cluster.Kill);
            Array.ForEach([1, 2, 3], _cluster.Restart);
        }
        _cluster.Pass((int)RemoveAfter.TotalMilliseconds / 4);
        Assert.Equal(0, Held);
    }

    /// <summary>Each change of members writes all registers again, and a deployment with new disks has many.</summary>
    [Fact]
    public void Members_that_change_more_often_than_a_tombstone_waits_remove_it()
    {
        var cluster = new TestCluster(3, new RegisterOptions { RemoveAfter = TimeSpan.FromSeconds(1) });
        cluster.Change(1, "key", "set a");
        cluster.Change(1, "key", "delete");
        for (var change = 0; change < 4; change++)
        {
            cluster.ChangeMembers(1, 2, 3);
            cluster.CompleteChange();
            cluster.Pass(400);
        }
        Assert.All([1, 2, 3], node => Assert.Equal(0, cluster[node].Count));
    }

    /// <summary>A removal can write its tombstone again. With an entry for each write, they would multiply.</summary>
    [Fact]
    public void A_tombstone_that_is_written_again_is_removed_once_after_its_last_write()
    {
        var queue = new RemovalQueue();
        var register = new EmptyRegister("key"u8.ToArray(), Hash: 1, Tries: 0);
        var now = _cluster.Now;
        queue.Add(register with { Tries = 1 }, now);
        queue.Add(register, now + RemoveAfter);

        Assert.False(queue.TryTake(now, out _));
        Assert.True(queue.TryTake(now + RemoveAfter, out var taken));
        Assert.Equal((0, 0, 0L), (taken.Tries, queue.Count, queue.Bytes));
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
