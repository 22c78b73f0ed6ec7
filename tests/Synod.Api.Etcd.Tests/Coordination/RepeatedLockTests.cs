using System.Text;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.Etcd.Tests;

/// <summary>Calls with the same lease share one key. Each call here acts as if it ran on another member.</summary>
public sealed class RepeatedLockTests : IAsyncLifetime, IDisposable
{
    private const long Other = 1;
    private const long Mine = 2;

    /// <summary>A waiting call watches its own key and the one before it.</summary>
    private const int WatchersPerCall = 2;

    private static readonly byte[] Name = "name"u8.ToArray();

    private readonly SingleNode _node = new();
    private readonly CancellationTokenSource _givesUp = new();

    private OwnershipQueue Queue => new(
        new StoreAccess(_node, Caller.Anonymous), new LeaseRenewals(_node, TimeProvider.System), new GrantedClaims(),
        TimeProvider.System);

    public async Task InitializeAsync()
    {
        foreach (var lease in new[] { Other, Mine })
        {
            await Queue.Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(lease, 100)));
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose()
    {
        _givesUp.Dispose();
        _node.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_late_cleanup_of_a_call_does_not_release_the_lock_of_its_retry(bool retryWaits)
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        var retry = retryWaits ? await BeginToWaitAsync(calls: 1) : null;
        await Queue.RemoveAsync(other);
        var held = await (retry ?? AcquireAsync(Mine));
        cleanUp();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(held.CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task The_late_cleanup_of_a_retry_does_not_release_the_lock_of_the_first_call()
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1);
        var retry = await BeginToWaitAsync(calls: 2, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 1);
        await Queue.RemoveAsync(other);
        var held = await first;
        cleanUp();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => retry);
        Assert.Equal(held.CreateRevision, await OwnerAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("another value")]
    public async Task A_holder_keeps_its_lock_if_its_repeated_call_is_cancelled(string value)
    {
        var held = await AcquireAsync(Mine);
        var delayed = _node.DelayNextWriteAsync();
        var repeated = AcquireAsync(Mine, value, _givesUp.Token);
        var enqueue = await delayed;
        await _givesUp.CancelAsync();
        enqueue();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => repeated);
        Assert.Equal(held.CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task A_holder_keeps_its_lock_if_its_repeated_call_is_cancelled_while_it_changes_the_value()
    {
        var held = await AcquireAsync(Mine);
        var delayed = _node.DelayNextWriteAsync();
        var repeated = AcquireAsync(Mine, "another value", _givesUp.Token);
        var enqueue = await delayed;
        delayed = _node.DelayNextWriteAsync();
        enqueue();
        var change = await delayed;
        await _givesUp.CancelAsync();
        change();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => repeated);
        Assert.Equal(held.CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task A_retry_that_gives_up_deletes_the_key_that_it_has_taken_over()
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1);
        var retry = await BeginToWaitAsync(calls: 2, _givesUp.Token);
        await _givesUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => retry);
        await Assert.ThrowsAsync<CallRefusedException>(() => first);
        await Queue.RemoveAsync(other);
        Assert.Null(await OwnerAsync());
    }

    [Fact]
    public async Task A_retry_enters_the_queue_again_if_the_cleanup_comes_between_its_steps()
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        await Queue.RemoveAsync(other);
        var delayed = _node.DelayNextWriteAsync();
        var retry = AcquireAsync(Mine);
        var enqueue = await delayed;
        _node.Open.Reset();
        enqueue();
        cleanUp();
        _node.Open.Set();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal((await retry).CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task A_call_that_is_cancelled_before_its_key_exists_leaves_no_key()
    {
        await _givesUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(Mine, "", _givesUp.Token));
        Assert.Null(await OwnerAsync());
    }

    private Task<QueueEntry> AcquireAsync(long lease, string value = "", CancellationToken cancelled = default) => Queue
        .AcquireAsync(Name, lease, Encoding.UTF8.GetBytes(value), new GrpcStatus(GrpcCode.Unknown, "lost"), cancelled)
        .WaitAsync(Deadlines.Call, CancellationToken.None);

    private async Task<Task<QueueEntry>> BeginToWaitAsync(int calls, CancellationToken cancelled = default)
    {
        var call = AcquireAsync(Mine, "", cancelled);
        await WaitForCallsAsync(calls);
        return call;
    }

    /// <summary>Cancels a call. The result passes its deletion on to the store.</summary>
    private async Task<Action> GiveUpAsync(int callsLeft)
    {
        var delayed = _node.DelayNextWriteAsync();
        await _givesUp.CancelAsync();
        await WaitForCallsAsync(callsLeft);
        return await delayed;
    }

    private Task WaitForCallsAsync(int calls) =>
        Eventually.HoldsAsync(() => Task.FromResult(_node.Hub.Watchers == calls * WatchersPerCall));

    private async Task<long?> OwnerAsync() => (await Queue.OwnerAsync(Name, default)).Owner?.CreateRevision;
}
