using System.Text;
using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Services;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Coordination;
using Synod.KeyValue.Outcomes;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>Calls with the same lease share one key. Each call here acts as if it ran on another member.</summary>
[Trait("Category", "Slow")]
public sealed class RepeatedLockTests : IAsyncLifetime
{
    private const long Other = 1;
    private const long Mine = 2;

    /// <summary>A waiting call watches its own key and the one before it.</summary>
    private const int WatchersPerCall = 2;

    private static readonly byte[] Name = "name"u8.ToArray();

    private readonly SingleNode _node = new();
    private readonly CancellationTokenSource _givesUp = new();

    private OwnershipQueue Queue => new(
        new StoreAccess(_node, Caller.Anonymous),
        new WaiterLeases(new LeaseRenewals(_node, TimeProvider.System), TimeProvider.System), TimeProvider.System);

    public async ValueTask InitializeAsync()
    {
        foreach (var lease in new[] { Other, Mine })
        {
            await Queue.Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(lease, 100)));
        }
    }

    public ValueTask DisposeAsync()
    {
        _givesUp.Dispose();
        _node.Dispose();
        return ValueTask.CompletedTask;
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
        await repeated;
        Assert.Equal(held.CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task A_retry_that_gives_up_leaves_the_key_to_the_first_call()
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1);
        var retry = await BeginToWaitAsync(calls: 2, _givesUp.Token);
        await _givesUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => retry);
        await Queue.RemoveAsync(other);
        Assert.Equal((await first).CreateRevision, await OwnerAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("another value")]
    public async Task A_call_and_its_retry_leave_no_key_if_both_give_up(string value)
    {
        using var retryGivesUp = new CancellationTokenSource();
        await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var retry = AcquireAsync(Mine, value, retryGivesUp.Token);
        await WaitForCallsAsync(2);

        await _givesUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await Eventually.HoldsAsync(HasMyKeyAsync);
        await retryGivesUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => retry);
        Assert.False(await HasMyKeyAsync());
    }

    [Fact]
    public async Task A_cancelled_call_keeps_the_key_that_a_library_has_created()
    {
        await AcquireAsync(Other);
        Assert.True((await EnterAsLibraryAsync()).IsOk);
        var call = await BeginToWaitAsync(calls: 1, _givesUp.Token);

        await _givesUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.True(await HasMyKeyAsync());
    }

    [Fact]
    public async Task The_late_cleanup_of_a_call_keeps_a_key_with_which_a_library_waits()
    {
        await AcquireAsync(Other);
        var call = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        Assert.True((await EnterAsLibraryAsync()).IsOk);

        cleanUp();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.True(await HasMyKeyAsync());
    }

    [Fact]
    public async Task A_library_is_refused_if_the_cleanup_deletes_the_key_that_it_has_found()
    {
        await AcquireAsync(Other);
        var call = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        var delayed = _node.DelayNextWriteAsync();
        var entering = EnterAsLibraryAsync();
        var transaction = await delayed;
        delayed = _node.DelayNextWriteAsync();
        transaction();
        var write = await delayed;

        cleanUp();
        write();

        Assert.Equal(GrpcCode.Aborted, (await entering).Code);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public async Task A_library_that_holds_the_lock_and_asks_again_changes_nothing()
    {
        await EnterAsLibraryAsync();
        var (_, revision) = await Queue.OwnerAsync(Name, default);

        Assert.True((await EnterAsLibraryAsync()).IsOk);

        Assert.Equal(revision, (await Queue.OwnerAsync(Name, default)).Revision);
    }

    [Fact]
    public async Task A_retry_enters_the_queue_again_if_the_cleanup_comes_between_its_steps()
    {
        var other = await AcquireAsync(Other);
        var first = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        var delayed = _node.DelayNextWriteAsync();
        var retry = AcquireAsync(Mine);
        var enqueue = await delayed;
        _node.Open.Reset();
        enqueue();
        cleanUp();
        _node.Open.Set();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        await Queue.RemoveAsync(other);
        Assert.Equal((await retry).CreateRevision, await OwnerAsync());
    }

    [Fact]
    public async Task A_call_that_is_cancelled_before_its_key_exists_leaves_no_key()
    {
        await _givesUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AcquireAsync(Mine, "", _givesUp.Token));
        Assert.Null(await OwnerAsync());
    }

    /// <summary>The mutex of etcd's libraries takes over such a key without a write.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("a campaign")]
    public async Task The_late_cleanup_of_a_call_keeps_a_key_that_has_become_the_owner(string value)
    {
        var other = await AcquireAsync(Other);
        var call = AcquireAsync(Mine, value, _givesUp.Token);
        await WaitForCallsAsync(1);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        await Queue.RemoveAsync(other);
        var owner = await OwnerAsync();

        cleanUp();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.NotNull(owner);
        Assert.Equal(owner, await OwnerAsync());
    }

    [Fact]
    public async Task The_late_cleanup_of_a_call_deletes_a_key_that_waits_behind_another_one_by_then()
    {
        await AcquireAsync(Other);
        await PutAsync("name/1-2", "", Other);
        var call = await BeginToWaitAsync(calls: 1, _givesUp.Token);
        var cleanUp = await GiveUpAsync(callsLeft: 0);
        await Queue.Store.WriteAsync<DeleteOutcome>(
            static writer => writer.DeleteRange(new DeleteOperation { Key = "name/1-2"u8 }));

        cleanUp();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.False(await HasMyKeyAsync());
    }

    /// <summary>Over ZeroMQ, the same key holds the name behind data, and in a semaphore with a free place.</summary>
    [Theory]
    [InlineData(true, "", "name/settings")]
    [InlineData(true, "semaphore:2", "name/1")]
    [InlineData(true, "", "name/1-1s3", "name/1-2s3")]
    [InlineData(false, "", "name/1-1s3", "name/1-2s2")]
    [InlineData(false, "", "name/1", "name/settings")]
    [InlineData(false, "shared", "name/1")]
    public async Task The_key_of_a_cancelled_call_stays_if_another_protocol_takes_it_for_an_owner(
        bool stays, string value, params string[] olderKeys)
    {
        foreach (var key in olderKeys)
        {
            await PutAsync(key, value, Other);
        }
        var call = await BeginToWaitAsync(calls: 1, _givesUp.Token);

        await _givesUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Equal(stays, await HasMyKeyAsync());
    }

    [Fact]
    public async Task A_cancelled_call_without_a_lease_releases_a_lock_that_it_has_got()
    {
        var delayed = _node.DelayNextWriteAsync();
        var call = AcquireAsync(lease: 0, "", _givesUp.Token);
        var grant = await delayed;
        await _givesUp.CancelAsync();

        grant();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        Assert.Null(await OwnerAsync());
    }

    /// <summary>Sends the transaction with which the mutex and the election of etcd's libraries begin.</summary>
    private Task<GrpcStatus> EnterAsLibraryAsync()
    {
        var key = ByteString.CopyFromUtf8("name/2");
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Lease = Mine } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } } },
        };
        return new KvService(_node, new ApiIdentity(_node), new EtcdApiOptions())
            .Txn(request.ToByteArray(), new PooledBuffer(), out _)!.RunAsync(_node).WaitAsync(Deadlines.Call);
    }

    private Task<StoreOutcome> PutAsync(string key, string value, long lease) =>
        Queue.Store.WriteAsync<StoreOutcome>(writer => writer.Put(new PutOperation
        {
            Key = Encoding.UTF8.GetBytes(key),
            Value = Encoding.UTF8.GetBytes(value),
            Lease = lease,
        }));

    private async Task<bool> HasMyKeyAsync() => !(await Queue.Store.WriteAsync<TxnOutcome>(static writer =>
    {
        writer.Txn(new TxnShape(1, 0, 0));
        writer.Compare(LockQueue.Fence("name/2"u8, revision: 0));
    })).Succeeded;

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
