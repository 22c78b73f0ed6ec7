using Synod.Client;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Tests;

/// <summary>Typed commands that depend on a lock.</summary>
public sealed class TypedLockTests : IAsyncLifetime
{
    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        configure: static options => options.AddStateMachine<Shop>("shop").RequestTimeout = TimeSpan.FromMinutes(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_lost_lock_fails_each_call_and_leaves_the_request_id_free()
    {
        var old = await _cluster.Nodes[0].Locks.AcquireAsync("job");
        var shop = ShopAt(0).IfHeld(old);
        await Task.WhenAll(shop.ExecuteAsync(new Count()), shop.ExecuteAsync(new Count(), "first"));
        await _cluster.Client.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks());

        await Assert.ThrowsAsync<LockLostException>(() => shop.ExecuteAsync(new Count(), "id"));
        await Assert.ThrowsAsync<LockLostException>(() => shop.ReadAsync(static state => state.Total.Value));
        await Assert.ThrowsAsync<LockLostException>(
            () => shop.WatchAsync(static state => state.Numbers).FirstAsync().AsTask());

        await using var next = await _cluster.Nodes[1].Locks.AcquireAsync("job");
        Assert.Equal(3, await ShopAt(1).IfHeld(next).ExecuteAsync(new Count(), "id"));
    }

    [Fact]
    public async Task A_command_that_is_suspended_after_its_check_cannot_follow_a_read_of_the_next_holder()
    {
        var hasBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var mayEnd = new ManualResetEventSlim();
        var old = await _cluster.Nodes[0].Locks.AcquireAsync("job");
        var late = ShopAt(0).IfHeld(old).ExecuteAsync(new Do(state =>
        {
            hasBegun.TrySetResult();
            return mayEnd.Wait(TimeSpan.FromMinutes(1)) ? state.Total.Value = 7 : 0;
        }));
        await hasBegun.Task;
        await _cluster.Client.Keys.DeleteAsync(KeyRange.Prefix("job/").WithLocks());
        await using var next = await _cluster.Nodes[1].Locks.AcquireAsync("job");
        Assert.Equal(0, await ShopAt(1).IfHeld(next).ReadAsync(static state => state.Total.Value));

        mayEnd.Set();

        await Assert.ThrowsAsync<LockLostException>(() => late);
        Assert.Equal(0, await ShopAt(2).ReadAsync(static state => state.Total.Value));
    }

    [Fact]
    public async Task Holders_of_other_locks_do_not_disturb_each_other()
    {
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async job =>
        {
            await using var held = await _cluster.Nodes[job % 3].Locks.AcquireAsync($"jobs/{job % 6}");
            await ShopAt(job % 3).IfHeld(held).ExecuteAsync(new Count());
        }));

        Assert.Equal(12, await ShopAt(0).ReadAsync(static state => state.Total.Value));
        Assert.Equal(6, _cluster.Nodes[0].States["shop"].Requests.Replica!.Rows.Of(RowKey.Fences).Count);
    }

    private Replicated<Shop> ShopAt(int node) => _cluster.Nodes[node].StateMachine<Shop>("shop");
}
