using Google.Protobuf;
using Synod.Api.Etcd.Leases;
using Synod.Engine.Requests;
using Synod.KeyValue.Requests;
using Synod.Protocol.Etcd;
using LeaseRequest = Synod.KeyValue.Requests.LeaseRequest;

namespace Synod.Api.Etcd.Tests;

/// <summary>The lease service, with etcd's exact responses.</summary>
public sealed class LeaseCallTests : IAsyncLifetime
{
    private const string Service = "/etcdserverpb.Lease/";
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync(time: new StandingTime());

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task A_grant_has_the_requested_id_and_at_least_the_minimum_time_to_live()
    {
        var grant = await GrantAsync(1, 77);
        Assert.Equal((77L, 2L, 1L), (grant.ID, grant.TTL, grant.Header.Revision));
        Assert.Equal("", grant.Error);
        Assert.Equal(
            new GrpcEnding(9, "etcdserver: lease already exists", true),
            await _api.Client.FailAsync(Service + "LeaseGrant", new LeaseGrantRequest { TTL = 5, ID = 77 }));
        Assert.Equal(
            new GrpcEnding(11, "etcdserver: too large lease TTL", true),
            await _api.Client.FailAsync(
                Service + "LeaseGrant", new LeaseGrantRequest { TTL = 9_000_000_001, ID = 78 }));
    }

    [Fact]
    public async Task A_grant_without_an_id_draws_a_positive_one()
    {
        var (one, other) = (await GrantAsync(10, 0), await GrantAsync(10, 0));
        Assert.True(one.ID > 0 && other.ID > 0 && one.ID != other.ID);
    }

    [Fact]
    public async Task A_revocation_deletes_the_keys_and_returns_the_revision_of_the_deletion()
    {
        await GrantAsync(10, 7);
        await PutAsync("a", 7);
        var revoked = await _api.Client.CallAsync(
            Service + "LeaseRevoke", new LeaseRevokeRequest { ID = 7 }, LeaseRevokeResponse.Parser);
        Assert.Equal(3, revoked.Header.Revision);
        Assert.Equal(0, (await GetAsync("a")).Count);
        Assert.Equal(
            new GrpcEnding(5, "etcdserver: requested lease not found", true),
            await _api.Client.FailAsync(Service + "LeaseRevoke", new LeaseRevokeRequest { ID = 7 }));
        Assert.Equal(
            new GrpcEnding(5, "etcdserver: requested lease not found", true),
            await _api.Client.FailAsync(Service + "LeaseRevoke", new LeaseRevokeRequest()));
        Assert.Equal(
            new GrpcEnding(5, "etcdserver: requested lease not found", true),
            await _api.Client.FailAsync(
                "/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a"), Lease = 7 }));
    }

    [Fact]
    public async Task Time_to_live_counts_down_lists_the_keys_in_order_and_is_minus_one_after_the_expiry()
    {
        await GrantAsync(10, 7);
        await PutAsync("b", 7);
        await PutAsync("a", 7);
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(3.5));
        var remaining = await TimeToLiveAsync(7, keys: true);
        Assert.Equal((7L, 7L, 10L, 3L), (remaining.ID, remaining.TTL, remaining.GrantedTTL, remaining.Header.Revision));
        Assert.Equal(["a", "b"], remaining.Keys.Select(key => key.ToStringUtf8()));
        Assert.Empty((await TimeToLiveAsync(7, keys: false)).Keys);
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(7.6));
        remaining = await TimeToLiveAsync(7, keys: true);
        Assert.Equal((7L, -1L, 0L, 4L), (remaining.ID, remaining.TTL, remaining.GrantedTTL, remaining.Header.Revision));
        Assert.Equal(0, (await GetAsync("a")).Count);
    }

    [Fact]
    public async Task All_leases_are_listed()
    {
        await GrantAsync(20, 8);
        await GrantAsync(10, 9);
        var list = await _api.Client.CallAsync(
            Service + "LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser);
        Assert.Equal([8, 9], list.Leases.Select(lease => lease.ID));
    }

    [Fact]
    public async Task Keep_alive_renews_in_order_and_returns_zero_for_an_expired_lease()
    {
        await GrantAsync(10, 7);
        using var stream = await _api.Client.OpenAsync(Service + "LeaseKeepAlive");
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(9));
        foreach (var id in new[] { 7L, 404, 7 })
        {
            await stream.SendAsync(new LeaseKeepAliveRequest { ID = id });
        }
        foreach (var (id, ttl) in new[] { (7L, 10L), (404, 0), (7, 10) })
        {
            var answer = await stream.NextAsync(LeaseKeepAliveResponse.Parser);
            Assert.Equal((id, ttl, 1L), (answer!.ID, answer.TTL, answer.Header.Revision));
        }
        Assert.Equal(10, (await TimeToLiveAsync(7, keys: false)).TTL);
        stream.CompleteRequests();
        Assert.Null(await stream.NextAsync(LeaseKeepAliveResponse.Parser));
        Assert.Equal(0, stream.Ending.Code);
    }

    [Fact]
    public async Task Many_renewals_of_one_stream_are_all_answered_in_order()
    {
        const int Leases = 3000;
        await GrantAsync(10, 7);
        using var stream = await _api.Client.OpenAsync(Service + "LeaseKeepAlive");
        await stream.SendBytesAsync([.. Enumerable.Range(1, Leases).SelectMany(id =>
            GrpcClient.Frame(new LeaseKeepAliveRequest { ID = id }.ToByteArray()))]);
        for (var id = 1; id <= Leases; id++)
        {
            var answer = await stream.NextAsync(LeaseKeepAliveResponse.Parser);
            Assert.Equal((id, id == 7 ? 10L : 0L), (answer!.ID, answer.TTL));
        }
    }

    [Fact]
    public async Task Renewals_that_arrive_during_a_request_share_the_next_one()
    {
        const int Leases = 3000;
        await GrantAsync(10, 7);
        var renewals = new LeaseRenewals(_api.Node, new StandingTime());
        var before = _api.Node.LeaseRequests;
        _api.Node.Open.Reset();
        var all = Enumerable.Range(1, Leases).Select(id => renewals.RenewAsync(id)).ToArray();
        _api.Node.Open.Set();
        var answers = await Task.WhenAll(all).WaitAsync(Deadlines.Call);
        Assert.Equal([7], Enumerable.Range(1, Leases).Where(id => answers[id - 1].TtlSeconds == 10));
        var shared = (Leases - 1 + LeaseRequest.IdsMax - 1) / LeaseRequest.IdsMax;
        Assert.Equal(1 + shared, _api.Node.LeaseRequests - before);
    }

    /// <summary>After a change of leader each renewal is pending once, and a client may send them in turn.</summary>
    [Fact]
    public async Task A_pending_renewal_is_repeated_at_once_and_then_more_slowly()
    {
        await GrantAsync(10, 7);
        _api.Node.PendingLease = 7;
        var time = new WatchedDelays(delays => _api.Node.PendingLease = delays < 7 ? 7 : 0);
        var renewal = await new LeaseRenewals(_api.Node, time).RenewAsync(7).WaitAsync(Deadlines.Call);
        Assert.Equal(10, renewal.TtlSeconds);
        Assert.Equal([1, 2, 4, 8, 16, 20, 20], time.Milliseconds);
    }

    [Theory]
    [InlineData(10, 4.5, 6)]
    [InlineData(2, 4.5, 2)] // The lease may have expired by then, so it is renewed again.
    public async Task A_delayed_renewal_response_has_only_the_remaining_time(long ttl, double waited, long seconds)
    {
        var time = new StandingTime();
        await using var api = await RunningApi.OpenAsync(time: time);
        foreach (var id in new[] { 7L, 8 })
        {
            await api.Client.CallAsync(
                Service + "LeaseGrant", new LeaseGrantRequest { TTL = ttl, ID = id }, LeaseGrantResponse.Parser);
        }
        api.Node.PendingLease = 8;
        using var stream = await api.Client.OpenAsync(Service + "LeaseKeepAlive");
        await stream.SendBytesAsync([.. new[] { 8L, 7 }.SelectMany(id =>
            GrpcClient.Frame(new LeaseKeepAliveRequest { ID = id }.ToByteArray()))]);
        while (api.Node.LeaseRequests < 4)
        {
            await Task.Yield(); // The second or third request is about lease 7, and is answered before the fourth.
        }
        time.Shift = TimeSpan.FromSeconds(waited);
        api.Node.PendingLease = 0;
        Assert.Equal((8L, ttl), await NextAsync());
        Assert.Equal((7L, seconds), await NextAsync());

        async Task<(long, long)> NextAsync()
        {
            var answer = await stream.NextAsync(LeaseKeepAliveResponse.Parser);
            return (answer!.ID, answer.TTL);
        }
    }

    [Fact]
    public async Task A_failed_keep_alive_ends_the_stream_with_its_error()
    {
        using var stream = await _api.Client.OpenAsync(Service + "LeaseKeepAlive");
        _api.Node.FailWith = Failure.NoLeader;
        await stream.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.Null(await stream.NextAsync(LeaseKeepAliveResponse.Parser));
        Assert.Equal(new GrpcEnding(14, "etcdserver: no leader", false), stream.Ending);
    }

    [Fact]
    public async Task All_deletions_of_an_expiry_have_one_revision()
    {
        await GrantAsync(10, 7);
        await PutAsync("b", 7);
        await PutAsync("a", 7);
        using var watch = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) },
        });
        Assert.True((await watch.NextAsync()).Created);
        await _api.Node.AdvanceLeaseTimeAsync(TimeSpan.FromSeconds(11.1));
        var events = (await watch.NextAsync()).Events;
        Assert.Equal([("a", 4L), ("b", 4L)], events.Select(e => (e.Kv.Key.ToStringUtf8(), e.Kv.ModRevision)));
        Assert.All(events, e => Assert.Equal(Event.Types.EventType.Delete, e.Type));
    }

    private Task<LeaseGrantResponse> GrantAsync(long ttl, long id) => _api.Client.CallAsync(
        Service + "LeaseGrant", new LeaseGrantRequest { TTL = ttl, ID = id }, LeaseGrantResponse.Parser);

    private Task<LeaseTimeToLiveResponse> TimeToLiveAsync(long id, bool keys) => _api.Client.CallAsync(
        Service + "LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = id, Keys = keys },
        LeaseTimeToLiveResponse.Parser);

    private Task<PutResponse> PutAsync(string key, long lease) => _api.Client.CallAsync(
        "/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8(key), Lease = lease },
        PutResponse.Parser);

    private Task<RangeResponse> GetAsync(string key) => _api.Client.CallAsync(
        "/etcdserverpb.KV/Range", new RangeRequest { Key = ByteString.CopyFromUtf8(key) }, RangeResponse.Parser);

    private sealed class WatchedDelays(Action<int> counted) : TimeProvider
    {
        public List<double> Milliseconds { get; } = [];

        public override long GetTimestamp() => 0;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Milliseconds.Add(dueTime.TotalMilliseconds);
            counted(Milliseconds.Count);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
