using System.Text;
using Synod.Registers.Deletion;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>The removal of deleted registers does not change what a watch finds.</summary>
public sealed class WatchTests
{
    private const int LongerThanRemoval = 1000;

    private readonly TestCluster _cluster = new(3, new RegisterOptions
    {
        RemoveAfter = TimeSpan.FromMilliseconds(20),
        RequestTimeout = TimeSpan.FromMilliseconds(200),
    }, spares: 1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_missing_register_that_was_written_and_deleted_has_changed(int node)
    {
        var watch = Watch(node);
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        _cluster.Pass(LongerThanRemoval);
        Assert.False(IsUnchanged(node, watch));
        watch.Release();
        _cluster.Run(() => Enumerable.Range(1, 3).All(number => _cluster[number].Count == 0), LongerThanRemoval);
    }

    [Fact]
    public void A_watch_outlasts_a_change_of_members()
    {
        var watch = Watch(2);
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        _cluster.ChangeMembers(2, 3, 4);
        _cluster.CompleteChange();
        _cluster.Pass(LongerThanRemoval);
        Assert.False(IsUnchanged(2, watch));
    }

    /// <summary>The watch begins before, during and after the steps of the removal.</summary>
    [Fact]
    public void A_register_that_was_deleted_before_the_watch_has_not_changed()
    {
        for (var delay = 15; delay < 75; delay++)
        {
            _cluster.Change(1, "key", "set a");
            _cluster.Change(1, "key", "delete");
            _cluster.Pass(delay);
            var watch = Watch(1 + (delay % 3));
            _cluster.Pass(100);
            Assert.True(IsUnchanged(1 + (delay % 3), watch));
            watch.Release();
        }
    }

    [Fact]
    public void Released_watches_use_no_memory()
    {
        var keys = new WatchedKeys();
        keys.Add(0, new TestWatch());
        for (var hash = 1UL; hash < 10_000; hash++)
        {
            var watch = new TestWatch();
            keys.Add(hash, watch);
            watch.Release();
        }
        Assert.InRange(keys.Count, 1, 1100);
        Assert.True(keys.Contains(0));
    }

    private TestWatch Watch(int node)
    {
        var watch = new TestWatch();
        _cluster[node].Submit(watch);
        _cluster.Run(() => watch.State is not null);
        return watch;
    }

    private bool IsUnchanged(int node, TestWatch watch)
    {
        var read = new TestRead("key");
        _cluster[node].Submit(read);
        _cluster.Run(() => read.HasEnded);
        return watch.State!.Value.IsUnchanged(read.State!.Value.Version);
    }

    private sealed class TestWatch() : WatchRequest(Encoding.UTF8.GetBytes("key"))
    {
        public WatchedState? State { get; private set; }

        public override void Done(in RegisterView state) => State = WatchedState.Of(state);

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
