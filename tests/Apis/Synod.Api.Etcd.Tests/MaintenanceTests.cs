using System.Net;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Protocol.Etcd;
using Synod.Protocol.Grpc;

namespace Synod.Api.Etcd.Tests;

/// <summary>The maintenance service, alarms and health pages.</summary>
public sealed class MaintenanceTests : IAsyncLifetime
{
    private const long QuotaBytes = 1L << 33;

    private const string MoveLeader = "/etcdserverpb.Maintenance/MoveLeader";
    private const string Alarm = "/etcdserverpb.Maintenance/Alarm";
    private const string Status = "/etcdserverpb.Maintenance/Status";

    private static readonly HttpClient s_http = new();
    private RunningApi _api = null!;
    private volatile bool _isOverloaded;

    private Etcdctl Etcdctl => new(_api.Address);

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync(
        () => new EtcdApiOptions { StoreQuotaBytes = QuotaBytes, SharesOverload = () => _isOverloaded });

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData("", HealthCheckResponse.Types.ServingStatus.Serving)]
    [InlineData("other", HealthCheckResponse.Types.ServingStatus.ServiceUnknown)]
    internal async Task A_watch_of_the_health_gets_the_status_and_ends_when_the_member_stops(
        string service, HealthCheckResponse.Types.ServingStatus expected)
    {
        using var watch = await _api.Client.OpenWithAsync(
            "/grpc.health.v1.Health/Watch", new HealthCheckRequest { Service = service });
        Assert.Equal(expected, (await watch.NextAsync(HealthCheckResponse.Parser))!.Status);
        await _api.Api.DisposeAsync();
        Assert.Null(await watch.NextAsync(HealthCheckResponse.Parser));
        Assert.Equal(14, watch.Ending.Code);
    }

    [Fact]
    public async Task A_watch_of_the_health_gets_a_fault()
    {
        using var watch = await _api.Client.OpenWithAsync("/grpc.health.v1.Health/Watch", new HealthCheckRequest());
        await watch.NextAsync(HealthCheckResponse.Parser);
        _api.Node.Fault("broken");
        Assert.Equal(
            HealthCheckResponse.Types.ServingStatus.NotServing,
            (await watch.NextAsync(HealthCheckResponse.Parser))!.Status);
    }

    [Fact]
    public async Task The_check_for_learners_fails_only_on_a_learner()
    {
        var page = new Uri(_api.Address + "/readyz/non_learner");
        Assert.Equal("ok\n", await s_http.GetStringAsync(page));
        _api.Node.Members = [_api.Node.Members[0] with { IsLearner = true }];
        using var response = await s_http.GetAsync(page);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
    }

    [Fact]
    public async Task A_stored_announcement_of_an_old_release_lowers_neither_the_version_nor_a_limit()
    {
        await using var api = await RunningApi.OpenAsync(
            static () => new EtcdApiOptions { WriteRequestBytesMax = 9 << 20, MessageBytesMax = 9 << 20 });
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[8 << 20]) };
        var own = api.Node.Members[0];
        api.Node.Members = [own, own with { Id = new NodeId(2), Level = Engine.Membership.FeatureLevel.Initial }];
        Assert.Contains(
            "\"etcdcluster\":\"3.6.0\"", await s_http.GetStringAsync(new Uri(api.Address + "/version")),
            StringComparison.Ordinal);
        await api.Client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task Etcdctl_computes_checksums_and_defragments()
    {
        await Etcdctl.RunAsync("put", "a", "1");
        var first = await Etcdctl.RunAsync("endpoint", "hashkv");
        Assert.Equal(first, await Etcdctl.RunAsync("endpoint", "hashkv"));
        await Etcdctl.RunAsync("put", "a", "2");
        Assert.NotEqual(first, await Etcdctl.RunAsync("endpoint", "hashkv"));
        Assert.Equal(first, await Etcdctl.RunAsync("endpoint", "hashkv", "--rev=2"));
        Assert.Contains("Finished defragmenting", await Etcdctl.RunAsync("defrag"), StringComparison.Ordinal);
        Assert.Contains(
            "future revision", (await Etcdctl.TryAsync("", "endpoint", "hashkv", "--rev=99")).Errors,
            StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task A_full_disk_shows_in_alarms_status_and_health()
    {
        Assert.Equal("", await Etcdctl.RunAsync("alarm", "list"));
        _api.Node.FillDisk();
        Assert.Contains("alarm:NOSPACE", await Etcdctl.RunAsync("alarm", "list"), StringComparison.Ordinal);
        Assert.Contains(
            "NOSPACE", await Etcdctl.RunAsync("endpoint", "status", "-w", "json"), StringComparison.Ordinal);
        await ExpectPageAsync(
            "/health", HttpStatusCode.ServiceUnavailable, """{"health":"false","reason":"ALARM NOSPACE"}""");
        await ExpectPageAsync("/health?exclude=NOSPACE", HttpStatusCode.OK, """{"health":"true","reason":""}""");
        await ExpectPageAsync("/readyz", HttpStatusCode.OK, "ok\n");
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task The_full_disk_of_another_member_shows_in_alarms_and_status_and_leaves_this_one_healthy()
    {
        var self = _api.Node.Members[0];
        _api.Node.Members = [self, self with { Id = new NodeId(2), PublicId = 0x22, Name = "other" }];
        _api.Node.FillDiskOf(new NodeId(2));
        Assert.Equal("memberID:34 alarm:NOSPACE \n", await Etcdctl.RunAsync("alarm", "list"));
        var status = await _api.Client.CallAsync(Status, new StatusRequest(), StatusResponse.Parser);
        Assert.Equal(["memberID:34 alarm:NOSPACE"], status.Errors);
        await ExpectPageAsync("/health", HttpStatusCode.OK, """{"health":"true","reason":""}""");
        await Etcdctl.RunAsync("alarm", "disarm");
        Assert.Equal("memberID:34 alarm:NOSPACE \n", await Etcdctl.RunAsync("alarm", "list"));
        _api.Node.FillDiskOf();
        Assert.Equal("", await Etcdctl.RunAsync("alarm", "list"));
    }

    [Theory]
    [Trait("Category", "System")]
    [InlineData(AlarmType.Nospace, 8, "etcdserver: mvcc: database space exceeded")]
    [InlineData(AlarmType.Corrupt, 15, "etcdserver: corrupt cluster")]
    internal async Task An_alarm_that_an_operator_raises_blocks_writes_until_it_is_disarmed(
        AlarmType kind, int code, string message)
    {
        await Etcdctl.RunAsync("put", "a", "1");
        var raise =
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 0xabc1, Alarm = kind };
        var raised = await _api.Client.CallAsync(Alarm, raise, AlarmResponse.Parser);
        Assert.Equal([new AlarmMember { MemberID = 0xabc1, Alarm = kind }], raised.Alarms);
        Assert.Equal(2, raised.Header.Revision);
        var name = kind.ToString().ToUpperInvariant();
        var refusal = await _api.Client.FailAsync(
            "/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        Assert.Equal((code, message), (refusal.Code, refusal.Message));
        Assert.Equal("a\n1\n", await Etcdctl.RunAsync("get", "a"));
        Assert.Equal($"memberID:43969 alarm:{name} \n", await Etcdctl.RunAsync("alarm", "list"));
        Assert.Contains(
            $"alarm:{name}", await Etcdctl.RunAsync("endpoint", "status", "-w", "json"), StringComparison.Ordinal);
        await ExpectPageAsync(
            "/health", HttpStatusCode.ServiceUnavailable, $$"""{"health":"false","reason":"ALARM {{name}}"}""");
        await ExpectPageAsync($"/health?exclude={name}", HttpStatusCode.OK, """{"health":"true","reason":""}""");
        using (var ready = await s_http.GetAsync(_api.Address + "/readyz"))
        {
            Assert.Equal(
                kind == AlarmType.Corrupt ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.OK, ready.StatusCode);
        }
        Assert.Equal($"memberID:43969 alarm:{name} \n", await Etcdctl.RunAsync("alarm", "disarm"));
        Assert.Equal("", await Etcdctl.RunAsync("alarm", "list"));
        Assert.Equal("OK\n", await Etcdctl.RunAsync("put", "a", "2"));
        await ExpectPageAsync("/health", HttpStatusCode.OK, """{"health":"true","reason":""}""");
    }

    [Fact]
    public async Task Alarms_are_listed_by_kind_and_one_that_does_not_exist_is_refused()
    {
        foreach (var kind in new[] { AlarmType.Nospace, AlarmType.Corrupt })
        {
            await _api.Client.CallAsync(
                Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = kind },
                AlarmResponse.Parser);
        }
        var list = await _api.Client.CallAsync(
            Alarm, new AlarmRequest { Alarm = AlarmType.Corrupt }, AlarmResponse.Parser);
        Assert.Equal([AlarmType.Corrupt], list.Alarms.Select(alarm => alarm.Alarm));
        foreach (var invalid in new[] { 0, 3, 300 })
        {
            var refusal = await _api.Client.FailAsync(
                Alarm,
                new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = (AlarmType)invalid });
            Assert.Equal((3, "etcdserver: unknown alarm"), (refusal.Code, refusal.Message));
        }
        foreach (var invalid in new[] { -1, 3 })
        {
            var action = (AlarmRequest.Types.AlarmAction)invalid;
            var refusal = await _api.Client.FailAsync(
                Alarm, new AlarmRequest { Action = action, Alarm = AlarmType.Nospace });
            Assert.Equal((3, "etcdserver: unknown alarm"), (refusal.Code, refusal.Message));
        }
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task Fields_of_later_etcd_versions_are_filled_and_a_downgrade_is_refused()
    {
        await Etcdctl.RunAsync("put", "a", "1");
        var status = await _api.Client.CallAsync(Status, new StatusRequest(), StatusResponse.Parser);
        Assert.Equal(
            ("3.6.0", QuotaBytes, false), (status.StorageVersion, status.DbSizeQuota, status.DowngradeInfo.Enabled));
        var sum = await _api.Client.CallAsync(
            "/etcdserverpb.Maintenance/HashKV", new HashKVRequest(), HashKVResponse.Parser);
        Assert.Equal(2, sum.HashRevision);
        var refusal = await _api.Client.FailAsync(
            "/etcdserverpb.Maintenance/Downgrade", new DowngradeRequest { Version = "3.3.0" });
        Assert.Equal(12, refusal.Code);
        Assert.Contains("downgrade is not supported", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task A_write_to_a_full_disk_is_refused_with_etcds_error()
    {
        _api.Node.FailWith = Failure.NoSpace;
        Assert.Contains(
            "etcdserver: mvcc: database space exceeded", await Etcdctl.FailAsync("put", "a", "1"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leadership_moves_to_a_member_only_and_only_from_the_leader()
    {
        var self = _api.Node.Members[0];
        _api.Node.Members = [self, self with { Id = new NodeId(2), PublicId = 0x22, Name = "other" }];
        var unknown = await _api.Client.FailAsync(MoveLeader, new MoveLeaderRequest { TargetID = 0x33 });
        Assert.Equal((9, "etcdserver: bad leader transferee"), (unknown.Code, unknown.Message));
        await _api.Client.CallAsync(MoveLeader, new MoveLeaderRequest { TargetID = 0x22 }, MoveLeaderResponse.Parser);
        Assert.Equal(new NodeId(2), _api.Node.Status.Leader);
        var again = await _api.Client.FailAsync(MoveLeader, new MoveLeaderRequest { TargetID = 0x22 });
        Assert.Equal((9, "etcdserver: not leader"), (again.Code, again.Message));
    }

    [Fact]
    public async Task A_lost_leadership_transfer_is_repeated()
    {
        var self = _api.Node.Members[0];
        _api.Node.Members = [self, self with { Id = new NodeId(2), PublicId = 0x22, Name = "other" }];
        _api.Node.LeadershipTransfersLost = 1;
        await _api.Client.CallAsync(MoveLeader, new MoveLeaderRequest { TargetID = 0x22 }, MoveLeaderResponse.Parser);
        Assert.Equal(new NodeId(2), _api.Node.Status.Leader);
    }

    [Fact]
    public async Task A_member_stays_ready_while_all_are_overloaded()
    {
        _api.Node.FailWith = Failure.TimedOut;
        _isOverloaded = true;
        await ExpectPageAsync(
            "/readyz?verbose", HttpStatusCode.OK,
            "[+]data_corruption ok\n[+]serializable_read ok\n" +
            "[+]linearizable_read skipped: all members are overloaded\nok\n");
        await ExpectPageAsync(
            "/readyz/linearizable_read", HttpStatusCode.ServiceUnavailable,
            "[-]linearizable_read failed: etcdserver: request timed out\nnot ok\n");
    }

    [Claim("11")]
    [Fact]
    public async Task Health_pages_run_serializable_and_linearizable_reads()
    {
        await ExpectPageAsync("/livez?verbose", HttpStatusCode.OK, "[+]serializable_read ok\nok\n");
        _api.Node.FailWith = Failure.TimedOut;
        await ExpectPageAsync("/livez", HttpStatusCode.OK, "ok\n");
        await ExpectPageAsync(
            "/readyz", HttpStatusCode.ServiceUnavailable,
            "[+]data_corruption ok\n[+]serializable_read ok\n" +
            "[-]linearizable_read failed: etcdserver: request timed out\nnot ok\n");
        await ExpectPageAsync("/readyz/serializable_read", HttpStatusCode.OK, "ok\n");
        await ExpectPageAsync(
            "/readyz/linearizable_read", HttpStatusCode.ServiceUnavailable,
            "[-]linearizable_read failed: etcdserver: request timed out\nnot ok\n");
        await ExpectPageAsync("/livez/serializable_read?verbose", HttpStatusCode.OK, "[+]serializable_read ok\nok\n");
        await ExpectPageAsync("/readyz?exclude=linearizable_read", HttpStatusCode.OK, "ok\n");
        await ExpectPageAsync("/health?serializable=true", HttpStatusCode.OK, """{"health":"true","reason":""}""");
        await ExpectPageAsync(
            "/health", HttpStatusCode.ServiceUnavailable,
            """{"health":"false","reason":"RANGE ERROR:etcdserver: request timed out"}""");
        _api.Node.LoseLeader();
        await ExpectPageAsync(
            "/health", HttpStatusCode.ServiceUnavailable, """{"health":"false","reason":"RAFT NO LEADER"}""");
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task Debug_variables_show_the_leader_and_the_progress()
    {
        await Etcdctl.RunAsync("put", "a", "1");
        using var page = System.Text.Json.JsonDocument.Parse(await s_http.GetStringAsync(_api.Address + "/debug/vars"));
        var status = page.RootElement.GetProperty("raft.status");
        Assert.Equal(("abc1", "abc1"), (status.GetProperty("id").GetString(), status.GetProperty("lead").GetString()));
        Assert.Equal(
            ("StateLeader", 1),
            (status.GetProperty("raftState").GetString(), status.GetProperty("applied").GetInt32()));
    }

    [Fact]
    public async Task The_gRPC_health_service_reports_serving_and_refuses_unknown_services()
    {
        var answer = await _api.Client.CallAsync(
            "/grpc.health.v1.Health/Check", new HealthCheckRequest(), HealthCheckResponse.Parser);
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, answer.Status);
        var other = await _api.Client.FailAsync(
            "/grpc.health.v1.Health/Check", new HealthCheckRequest { Service = "x" });
        Assert.Equal(5, other.Code);
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task The_gateway_serves_both_checksums()
    {
        await Etcdctl.RunAsync("put", "a", "1");
        foreach (var path in new[] { "/v3/maintenance/hash", "/v3/maintenance/hashkv" })
        {
            using var body = new StringContent("{}");
            using var response = await s_http.PostAsync(_api.Address + path, body);
            Assert.Matches("\"hash\":[1-9]", await response.Content.ReadAsStringAsync());
        }
    }

    private async Task ExpectPageAsync(string path, HttpStatusCode status, string text)
    {
        using var response = await s_http.GetAsync(_api.Address + path);
        Assert.Equal(text, await response.Content.ReadAsStringAsync());
        Assert.Equal(status, response.StatusCode);
    }
}
