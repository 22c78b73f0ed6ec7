using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests;

/// <summary>Events that use the whole memory budget.</summary>
public sealed class FullBacklogTests
{
    /// <summary>Large enough that the buffer has exactly the requested size.</summary>
    private const int ValueBytes = 1_100_000;

    [Fact]
    public async Task Events_that_leave_a_few_free_bytes_do_not_stop_the_node()
    {
        await using var api = await RunningApi.OpenAsync(static () => new EtcdApiOptions
        {
            WatchBacklogsBytesMax = 4 * (ValueBytes + 500),
        });
        var watches = new List<GrpcDuplex>();
        for (var i = 0; i < 4; i++)
        {
            var watch = await api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
            await watch.SendAsync(WatchStreamTests.CreateOf("k", "l"));
            Assert.True((await watch.NextAsync()).Created);
            watches.Add(watch);
        }
        // The events of four watchers fit into the budget, but the remaining fields of their messages do not.
        await api.Client.PutAsync("k", new string('v', ValueBytes));
        foreach (var watch in watches)
        {
            Assert.Single((await watch.NextAsync()).Events);
            watch.Dispose();
        }
    }

    /// <summary>Each response has one revision, which is short enough to skip the queue of its stream.</summary>
    [Fact]
    public async Task A_watcher_with_little_room_catches_up_without_waiting_for_ticks()
    {
        const int Revisions = 50;
        await using var api = await RunningApi.OpenAsync(static () => new() { WatcherBacklogBytesMax = 1 });
        api.Node.Tick = Timeout.InfiniteTimeSpan;
        for (var i = 0; i < Revisions; i++)
        {
            await api.Client.PutAsync("k", "v");
        }
        using var watch = await api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(WatchStreamTests.CreateOf("k", also: static create => create.StartRevision = 1));
        Assert.True((await watch.NextAsync()).Created);
        for (var i = 0; i < Revisions; i++)
        {
            Assert.Equal(i + 1, Assert.Single((await watch.NextAsync()).Events).Kv.Version);
        }
    }
}
