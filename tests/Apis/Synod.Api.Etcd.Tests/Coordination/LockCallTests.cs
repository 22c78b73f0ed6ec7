using Google.Protobuf;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>The lock service.</summary>
public sealed class LockCallTests : IAsyncLifetime
{
    private const string LockPath = "/v3lockpb.Lock/Lock";
    private const string UnlockPath = "/v3lockpb.Lock/Unlock";
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task The_key_of_a_lock_is_its_name_and_its_lease_in_hexadecimal_digits()
    {
        await GrantAsync(0xabc);
        var held = await LockAsync("name", 0xabc);
        Assert.Equal("name/abc", held.Key.ToStringUtf8());
        Assert.Equal(2, held.Header.Revision);
        Assert.Equal("name/abc", (await LockAsync("name", 0xabc)).Key.ToStringUtf8()); // The same lease can lock again.
        Assert.Equal(3, (await UnlockAsync(held.Key)).Header.Revision);
        Assert.Empty(await KeysAsync());
    }

    [Fact]
    public async Task A_lock_without_a_lease_gets_one_of_a_minute()
    {
        var held = await LockAsync("name", 0);
        var lease = Assert.Single((await RangeAsync()).Kvs).Lease;
        Assert.Equal($"name/{lease:x}", held.Key.ToStringUtf8());
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(59));
        Assert.Single(await KeysAsync());
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(2.1));
        Assert.Empty(await KeysAsync());
    }

    [Fact]
    public async Task Waiters_get_the_lock_in_order_of_arrival()
    {
        foreach (var lease in new[] { 3, 1, 2 })
        {
            await GrantAsync(lease);
        }
        var first = await LockAsync("name", 3);
        var second = LockAsync("name", 1);
        await WaitForKeysAsync(2);
        var third = LockAsync("name", 2);
        await WaitForKeysAsync(3);
        Assert.False(second.IsCompleted || third.IsCompleted);
        await UnlockAsync(first.Key);
        await UnlockAsync((await second.WaitAsync(Deadlines.Call)).Key);
        Assert.Equal("name/2", (await third.WaitAsync(Deadlines.Call)).Key.ToStringUtf8());
    }

    [Fact]
    public async Task The_next_waiter_gets_the_lock_when_the_lease_of_its_holder_expires()
    {
        await GrantAsync(1, 5);
        await GrantAsync(2, 1000);
        await LockAsync("name", 1);
        var waiting = LockAsync("name", 2);
        await WaitForKeysAsync(2);
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(6.1));
        Assert.Equal("name/2", (await waiting.WaitAsync(Deadlines.Call)).Key.ToStringUtf8());
    }

    [Fact]
    public async Task The_key_of_a_waiter_is_deleted_when_its_client_disconnects()
    {
        await GrantAsync(1);
        await GrantAsync(2);
        await LockAsync("name", 1);
        using (var impatient = new GrpcClient(_api.Address))
        {
            var waiting = impatient.CallAsync(LockPath, Request("name", 2), LockResponse.Parser);
            await WaitForKeysAsync(2);
            impatient.Dispose();
            await Assert.ThrowsAnyAsync<Exception>(() => waiting);
        }
        await WaitForKeysAsync(1);
        Assert.Equal(["name/1"], await KeysAsync());
        await WaitForNoWatchersAsync();
    }

    [Fact]
    public async Task The_key_of_a_waiter_is_deleted_when_its_deadline_passes()
    {
        await GrantAsync(1);
        await GrantAsync(2);
        await LockAsync("name", 1);
        foreach (var lease in new[] { 2, 0 })
        {
            var ending = await _api.Client.FailAsync(LockPath, Request("name", lease), ("grpc-timeout", "300m"));
            Assert.Equal(4, ending.Code);
            await WaitForKeysAsync(1);
        }
        // The lease that was created for the second request is revoked.
        await Eventually.HoldsAsync(async () =>
        {
            var list = await _api.Client.CallAsync(
                "/etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser);
            return list.Leases.Count == 2;
        });
        Assert.Equal(["name/1"], await KeysAsync());
    }

    [Fact]
    public async Task A_waiter_whose_lease_is_revoked_fails_immediately()
    {
        await GrantAsync(1);
        await GrantAsync(2);
        await LockAsync("name", 1);
        var waiting = _api.Client.FailAsync(LockPath, Request("name", 2));
        await WaitForKeysAsync(2);
        await _api.Client.CallAsync(
            "/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = 2 }, LeaseRevokeResponse.Parser);
        Assert.Equal(new GrpcEnding(2, "mutex: session is expired", true), await waiting.WaitAsync(Deadlines.Call));
        Assert.Equal(["name/1"], await KeysAsync());
    }

    [Fact]
    public async Task A_waiter_gets_no_lock_from_a_node_that_has_lost_its_quorum()
    {
        await GrantAsync(1, 5);
        await GrantAsync(2, 1000);
        await LockAsync("name", 1);
        var waiting = _api.Client.FailAsync(LockPath, Request("name", 2));
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers > 0));
        _api.Node.FailWith = Engine.Requests.Failure.NoLeader;
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(6.1));
        Assert.Equal(14, (await waiting.WaitAsync(Deadlines.Call)).Code);
    }

    [Fact]
    public async Task Shutdown_ends_waiting_locks_and_keep_alive_streams_with_a_status()
    {
        await GrantAsync(1);
        await GrantAsync(2);
        await LockAsync("name", 1);
        var waiting = _api.Client.FailAsync(LockPath, Request("name", 2));
        await WaitForKeysAsync(2);
        using var keepAlive = await _api.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive");
        var closing = _api.Host.DisposeAsync();
        Assert.Equal(new GrpcEnding(14, "etcdserver: server stopped", true), await waiting.WaitAsync(Deadlines.Call));
        Assert.Null(await keepAlive.NextAsync(LeaseKeepAliveResponse.Parser));
        Assert.Equal(new GrpcEnding(14, "etcdserver: server stopped", false), keepAlive.Ending);
        keepAlive.Dispose();
        await closing;
    }

    /// <summary>The host still accepts calls while the API waits for the open ones.</summary>
    [Fact]
    public async Task A_lock_call_that_arrives_during_shutdown_is_sent_to_another_member()
    {
        await GrantAsync(1);
        await GrantAsync(2);
        await LockAsync("name", 1);
        await _api.Api.DisposeAsync();
        Assert.Equal(
            new GrpcEnding(14, "etcdserver: server stopped", true),
            await _api.Client.FailAsync(LockPath, Request("name", 2)));
    }

    [Fact]
    public async Task Errors_of_the_store_get_the_code_unknown()
    {
        Assert.Equal(
            new GrpcEnding(2, "etcdserver: requested lease not found", true),
            await _api.Client.FailAsync(LockPath, Request("name", 404)));
        Assert.Equal(
            new GrpcEnding(2, "etcdserver: key is not provided", true),
            await _api.Client.FailAsync(UnlockPath, new UnlockRequest()));
    }

    private static LockRequest Request(string name, long lease) =>
        new() { Name = ByteString.CopyFromUtf8(name), Lease = lease };

    private Task<LockResponse> LockAsync(string name, long lease) =>
        _api.Client.CallAsync(LockPath, Request(name, lease), LockResponse.Parser);

    private Task<UnlockResponse> UnlockAsync(ByteString key) =>
        _api.Client.CallAsync(UnlockPath, new UnlockRequest { Key = key }, UnlockResponse.Parser);

    private Task<LeaseGrantResponse> GrantAsync(long id, long ttl = 100) => _api.Client.CallAsync(
        "/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = id, TTL = ttl }, LeaseGrantResponse.Parser);

    private async Task<IReadOnlyList<string>> KeysAsync() =>
        [.. (await RangeAsync()).Kvs.Select(kv => kv.Key.ToStringUtf8())];

    private Task<RangeResponse> RangeAsync() => _api.Client.CallAsync(
        "/etcdserverpb.KV/Range",
        new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }, RangeResponse.Parser);

    private Task WaitForKeysAsync(int count) => Eventually.HoldsAsync(async () => (await KeysAsync()).Count == count);

    private Task WaitForNoWatchersAsync() => Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 0));
}
