using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>
/// Calls with the metadata <c>hasleader: true</c> end when there has been no leader for too long. Other calls stay
/// open.
/// </summary>
public sealed class LeaderRequirementTests : IAsyncLifetime
{
    private const string LockPath = "/v3lockpb.Lock/Lock";

    private static readonly (string, string) s_hasLeader = ("hasleader", "true");

    private RunningApi _api = null!;
    private volatile bool _isStalled;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync(() => new EtcdApiOptions
    {
        LeaderLossGrace = TimeSpan.FromMilliseconds(1),
        IsStalled = () => _isStalled,
    });

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task A_watch_ends_and_one_without_the_requirement_continues()
    {
        using var strict = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_hasLeader);
        using var patient = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        foreach (var watch in new[] { strict, patient })
        {
            await watch.SendAsync(WatchStreamTests.CreateOf("a"));
            Assert.True((await watch.NextAsync()).Created);
        }
        _api.Node.LoseLeader();
        await ExpectNoLeaderAsync(strict, WatchResponse.Parser);
        await _api.Client.PutAsync("a", "1");
        Assert.Single((await patient.NextAsync()).Events);
    }

    [Fact]
    public async Task A_keep_alive_stream_ends_during_a_renewal()
    {
        using var stream = await _api.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive", s_hasLeader);
        _api.Node.Open.Reset(); // The member answers no more requests.
        await stream.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        _api.Node.LoseLeader();
        await ExpectNoLeaderAsync(stream, LeaseKeepAliveResponse.Parser);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_observer_ends_during_a_read_and_during_a_wait(bool isReading)
    {
        using var stream = await _api.Client.OpenAsync("/v3electionpb.Election/Observe", s_hasLeader);
        if (isReading)
        {
            _api.Node.Open.Reset();
        }
        await stream.SendAsync(new LeaderRequest { Name = ByteString.CopyFromUtf8("e") });
        if (!isReading)
        {
            await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 1));
        }
        _api.Node.LoseLeader();
        await ExpectNoLeaderAsync(stream, LeaderResponse.Parser);
    }

    [Fact]
    public async Task A_waiting_lock_ends_and_its_key_is_deleted()
    {
        var request = new LockRequest { Name = ByteString.CopyFromUtf8("l") };
        await _api.Client.CallAsync(LockPath, request, LockResponse.Parser);
        var waiting = _api.Client.FailAsync(LockPath, request, s_hasLeader);
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers > 0));
        _api.Node.LoseLeader();
        Assert.Equal(new GrpcEnding(14, "etcdserver: no leader", true), await waiting.WaitAsync(Deadlines.Call));
        await Eventually.HoldsAsync(async () => (await _api.Client.CallAsync(
            "/etcdserverpb.KV/Range",
            new RangeRequest { Key = ByteString.CopyFromUtf8("l/"), RangeEnd = ByteString.CopyFromUtf8("l0") },
            RangeResponse.Parser)).Count == 1);
    }

    [Fact]
    public async Task A_stalled_follower_ends_watches_and_waiting_locks_but_still_renews()
    {
        var request = new LockRequest { Name = ByteString.CopyFromUtf8("l") };
        await _api.Client.CallAsync(LockPath, request, LockResponse.Parser);
        var waiting = _api.Client.FailAsync(LockPath, request);
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers > 0));
        using var watch = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(WatchStreamTests.CreateOf("a"));
        Assert.True((await watch.NextAsync()).Created);
        using var renewals = await _api.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive");

        _api.Node.TransferLeadership(new(2));
        _isStalled = true;

        var ending = new GrpcEnding(14, LeaderRequirement.Stalled.Message, true);
        Assert.Equal(ending, await waiting.WaitAsync(Deadlines.Call));
        Assert.Equal(ending, await _api.Client.FailAsync(LockPath, request));
        Assert.Null(await watch.NextAsync(WatchResponse.Parser));
        Assert.Equal(new GrpcEnding(14, LeaderRequirement.Stalled.Message, false), watch.Ending);
        await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.NotNull(await renewals.NextAsync(LeaseKeepAliveResponse.Parser));
    }

    [Fact]
    public async Task With_a_new_leader_new_streams_stay_open()
    {
        using (var lost = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_hasLeader))
        {
            _api.Node.LoseLeader();
            await ExpectNoLeaderAsync(lost, WatchResponse.Parser);
        }
        _api.Node.TransferLeadership(new Synod.Paxos.NodeId(1));
        using var watch = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_hasLeader);
        await watch.SendAsync(WatchStreamTests.CreateOf("a"));
        Assert.True((await watch.NextAsync()).Created);
        await _api.Client.PutAsync("a", "1");
        Assert.Single((await watch.NextAsync()).Events);
    }

    [Fact]
    public async Task Calls_that_begin_during_an_election_stay_open()
    {
        await using var api = await RunningApi.OpenAsync(time: new StandingTime());
        api.Node.LoseLeader();
        using var watch = await api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_hasLeader);
        using var renewals = await api.Client.OpenAsync("/etcdserverpb.Lease/LeaseKeepAlive", s_hasLeader);
        var request = new LockRequest { Name = ByteString.CopyFromUtf8("l") };
        var (ending, _) = await api.Client.SendAsync(LockPath, GrpcClient.Frame(request.ToByteArray()), s_hasLeader);
        Assert.Equal(0, ending.Code);
        api.Node.TransferLeadership(new Synod.Paxos.NodeId(1));
        await watch.SendAsync(WatchStreamTests.CreateOf("a"));
        Assert.True((await watch.NextAsync()).Created);
        await renewals.SendAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.NotNull(await renewals.NextAsync(LeaseKeepAliveResponse.Parser));
    }

    [Fact]
    public async Task A_new_stream_is_refused_after_the_open_ones_have_ended()
    {
        using var open = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch", s_hasLeader);
        _api.Node.LoseLeader();
        await ExpectNoLeaderAsync(open, WatchResponse.Parser);
        Assert.Equal(
            new GrpcEnding(14, "etcdserver: no leader", true),
            await _api.Client.FailAsync("/etcdserverpb.Watch/Watch", WatchStreamTests.CreateOf("a"), s_hasLeader));
    }

    [Fact]
    public async Task A_change_in_progress_ends_with_an_unknown_outcome()
    {
        _api.Node.Open.Reset();
        var unlock = _api.Client.FailAsync(
            "/v3lockpb.Lock/Unlock", new UnlockRequest { Key = ByteString.CopyFromUtf8("l/1") }, s_hasLeader);
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.WasLastWriteFromPool));
        _api.Node.LoseLeader();
        Assert.Equal(new GrpcEnding(14, "etcdserver: request timed out", true), await unlock);
        _api.Node.Open.Set();
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Writes == 1));
    }

    private static async Task ExpectNoLeaderAsync<T>(GrpcDuplex stream, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        Assert.Null(await stream.NextAsync(parser));
        Assert.Equal(new GrpcEnding(14, "etcdserver: no leader", false), stream.Ending);
    }
}
