using Google.Protobuf;
using Synod.Api.Etcd.Leases;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>The election service.</summary>
public sealed class ElectionCallTests : IAsyncLifetime
{
    private const string Service = "/v3electionpb.Election/";
    private static readonly ByteString Name = ByteString.CopyFromUtf8("post");
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync();
        foreach (var lease in new[] { 1, 2 })
        {
            await _api.Client.CallAsync(
                "/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = lease, TTL = 100 },
                LeaseGrantResponse.Parser);
        }
    }

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task The_first_candidate_leads_and_the_next_one_follows_when_it_resigns()
    {
        var first = (await CampaignAsync(1, "one")).Leader;
        Assert.Equal(("post/1", 2L, 1L), (first.Key.ToStringUtf8(), first.Rev, first.Lease));
        Assert.Equal(Name, first.Name);
        var waiting = CampaignAsync(2, "two");
        Assert.Equal("one", await LeaderAsync());
        await ResignAsync(first);
        var second = (await waiting.WaitAsync(Deadlines.Call)).Leader;
        Assert.Equal("post/2", second.Key.ToStringUtf8());
        Assert.Equal("two", await LeaderAsync());
    }

    [Fact]
    public async Task A_proclamation_needs_the_current_leadership()
    {
        var leader = (await CampaignAsync(1, "one")).Leader;
        await ProclaimAsync(leader, "more");
        Assert.Equal("more", await LeaderAsync());
        await ResignAsync(leader);
        var again = (await CampaignAsync(1, "back")).Leader;
        Assert.NotEqual(leader.Rev, again.Rev);
        // Key and lease are the same, but the create revision shows that this is another leadership.
        Assert.Equal(
            new GrpcEnding(2, "election: not leader", true),
            await _api.Client.FailAsync(
                Service + "Proclaim",
                new ProclaimRequest { Leader = leader, Value = ByteString.CopyFromUtf8("late") }));
        await ResignAsync(leader);
        Assert.Equal("back", await LeaderAsync());
    }

    [Fact]
    public async Task A_campaign_of_the_leader_with_another_value_proclaims_the_value()
    {
        var leader = (await CampaignAsync(1, "one")).Leader;
        var again = (await CampaignAsync(1, "new")).Leader;
        Assert.Equal(leader.Rev, again.Rev);
        Assert.Equal("new", await LeaderAsync());
    }

    [Theory]
    [InlineData("shared")]
    [InlineData("semaphore:2")]
    public async Task A_leader_cannot_have_a_value_that_would_admit_other_holders(string text)
    {
        var (leader, value) = ((await CampaignAsync(1, "one")).Leader, ByteString.CopyFromUtf8(text));
        // The client libraries of etcd campaign and proclaim with a transaction.
        var put = new PutRequest { Key = leader.Key, Value = value, Lease = 1 };
        var txn = new TxnRequest { Success = { new RequestOp { RequestPut = put } } };
        foreach (var (method, request) in new (string, IMessage)[]
        {
            (Service + "Campaign", new CampaignRequest { Name = ByteString.CopyFromUtf8("free"), Value = value }),
            (Service + "Proclaim", new ProclaimRequest { Leader = leader, Value = value }),
            ("/etcdserverpb.KV/Put", put),
            ("/etcdserverpb.KV/Txn", txn),
            ("/etcdserverpb.KV/Txn", new TxnRequest { Failure = { new RequestOp { RequestTxn = txn } } }),
        })
        {
            var (code, _, _) = await _api.Client.FailAsync(method, request);
            Assert.Equal(3, code);
        }
        Assert.Equal("one", await LeaderAsync());
        put.Key = ByteString.CopyFromUtf8("settings/mode");
        await _api.Client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
    }

    [Fact]
    public async Task A_shared_holder_does_not_become_the_only_owner()
    {
        // A ZeroMQ client has written this key. The test takes a detour, because a plain put of it is refused.
        var key = ByteString.CopyFromUtf8("post/1");
        PutRequest[] puts =
        [
            new() { Key = key, Value = ByteString.CopyFromUtf8("shared") },
            new() { Key = key, Lease = 1, IgnoreValue = true },
        ];
        foreach (var put in puts)
        {
            await _api.Client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
        }
        var request = new LockRequest { Name = Name, Lease = 1 };
        var (code, _, _) = await _api.Client.FailAsync("/v3lockpb.Lock/Lock", request);
        Assert.Equal((9, "shared"), (code, await LeaderAsync()));
    }

    /// <summary>A leader that resumes its election keeps its key, but gives it another lease.</summary>
    [Fact]
    public void The_key_of_a_chosen_lease_stays_a_candidate_with_another_lease()
    {
        var lowest = Enumerable.Range(0, 1_000_000).Min(static _ => LeaseService.NewId());
        Assert.True(QueueKeys.IsCandidate(QueueKeys.KeyOf([], lowest).AsSpan(1), lease: long.MaxValue));
    }

    [Fact]
    public async Task A_leader_with_a_short_lease_id_cannot_resume_with_another_lease()
    {
        var leader = (await CampaignAsync(1, "one")).Leader;
        var resumed = new LeaderKey(leader) { Lease = 2 };
        Assert.Equal(9, (await _api.Client.FailAsync("/etcdserverpb.KV/Txn", ProclamationOf(resumed))).Code);
        Assert.Equal(
            9, (await _api.Client.FailAsync(Service + "Proclaim", new ProclaimRequest { Leader = resumed })).Code);
        var kept = await _api.Client.CallAsync(
            Service + "Leader", new LeaderRequest { Name = Name }, LeaderResponse.Parser);
        Assert.Equal((1L, "one"), (kept.Kv.Lease, kept.Kv.Value.ToStringUtf8()));

        await ResignAsync(leader);
        Assert.False((await TxnAsync(ProclamationOf(resumed))).Succeeded);
    }

    [Fact]
    public async Task A_leader_with_a_chosen_lease_resumes_with_another_lease()
    {
        var resumed = new LeaderKey((await CampaignAsync(0, "one")).Leader) { Lease = 2 };
        Assert.True((await TxnAsync(ProclamationOf(resumed))).Succeeded);
        await ProclaimAsync(resumed, "two");
    }

    [Fact]
    public async Task Data_with_the_key_of_a_candidate_is_no_candidate_and_can_change_its_lease()
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("post/1") };
        var created = await _api.Client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
        Assert.Equal(
            9, (await _api.Client.FailAsync("/v3lockpb.Lock/Lock", new LockRequest { Name = Name, Lease = 1 })).Code);

        var changed = await TxnAsync(ProclamationOf(new() { Key = put.Key, Rev = created.Header.Revision, Lease = 2 }));
        Assert.True(changed.Succeeded);
        Assert.Equal(created.Header.Revision + 1, changed.Header.Revision);
        Assert.Equal(changed.Header.Revision, Assert.Single(changed.Responses).ResponsePut.Header.Revision);
    }

    [Fact]
    public async Task Without_a_leader_or_a_leader_field_there_is_an_error()
    {
        Assert.Equal(
            new GrpcEnding(2, "election: no leader", true),
            await _api.Client.FailAsync(Service + "Leader", new LeaderRequest { Name = Name }));
        foreach (var (method, request) in new (string, IMessage)[]
        {
            ("Proclaim", new ProclaimRequest()), ("Resign", new ResignRequest()),
        })
        {
            Assert.Equal(
                new GrpcEnding(2, "\"leader\" field must be provided", true),
                await _api.Client.FailAsync(Service + method, request));
        }
        Assert.Equal(
            new GrpcEnding(2, "etcdserver: requested lease not found", true),
            await _api.Client.FailAsync(Service + "Campaign", new CampaignRequest { Name = Name, Lease = 404 }));
    }

    [Fact]
    public async Task Observers_see_the_leader_each_proclamation_and_the_next_leader()
    {
        using var stream = await _api.Client.OpenAsync(Service + "Observe");
        await stream.SendAsync(new LeaderRequest { Name = Name });
        var leader = (await CampaignAsync(1, "one")).Leader;
        Assert.Equal("one", await SeenAsync(stream));
        await ProclaimAsync(leader, "more");
        Assert.Equal("more", await SeenAsync(stream));
        var waiting = CampaignAsync(2, "two");
        await ResignAsync(leader);
        Assert.Equal("two", await SeenAsync(stream));
        await waiting;
    }

    [Fact]
    public async Task A_disconnected_observer_leaves_no_watcher()
    {
        using (var stream = await _api.Client.OpenAsync(Service + "Observe"))
        {
            await stream.SendAsync(new LeaderRequest { Name = Name });
            await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 1));
        }
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 0));
    }

    /// <summary>What etcd's client library sends.</summary>
    private static TxnRequest ProclamationOf(LeaderKey leader) => new()
    {
        Compare =
        {
            new Compare { Key = leader.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = leader.Rev },
        },
        Success = { new RequestOp { RequestPut = new() { Key = leader.Key, Lease = leader.Lease } } },
    };

    private Task<TxnResponse> TxnAsync(TxnRequest request) =>
        _api.Client.CallAsync("/etcdserverpb.KV/Txn", request, TxnResponse.Parser);

    private static async Task<string> SeenAsync(GrpcDuplex stream) =>
        (await stream.NextAsync(LeaderResponse.Parser))!.Kv.Value.ToStringUtf8();

    private Task<CampaignResponse> CampaignAsync(long lease, string value) => _api.Client.CallAsync(
        Service + "Campaign",
        new CampaignRequest { Name = Name, Lease = lease, Value = ByteString.CopyFromUtf8(value) },
        CampaignResponse.Parser);

    private Task<ProclaimResponse> ProclaimAsync(LeaderKey leader, string value) => _api.Client.CallAsync(
        Service + "Proclaim",
        new ProclaimRequest { Leader = leader, Value = ByteString.CopyFromUtf8(value) }, ProclaimResponse.Parser);

    private Task<ResignResponse> ResignAsync(LeaderKey leader) => _api.Client.CallAsync(
        Service + "Resign", new ResignRequest { Leader = leader }, ResignResponse.Parser);

    private async Task<string> LeaderAsync() => (await _api.Client.CallAsync(
        Service + "Leader", new LeaderRequest { Name = Name }, LeaderResponse.Parser)).Kv.Value.ToStringUtf8();
}
