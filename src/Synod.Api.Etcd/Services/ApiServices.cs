using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Gateway;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Metrics;
using Synod.Api.Etcd.Protocol;
using Synod.Api.Etcd.Watching;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>Creates and connects all methods and pages of the API.</summary>
internal sealed class ApiServices : IDisposable
{
    private readonly LeaderRequirement _leader;
    private readonly WatchStreams _streams;
    private readonly CancellationTokenSource _closing = new();
    private readonly ApiMeter _meter;
    private readonly OpenCalls _calls;

    public ApiServices(INode node, Authenticator authenticator, EtcdApiOptions options, HttpHost host, ILogger logger)
    {
        var time = host.Time;
        var answers = new AnswerBudget(
            options.Claim("answers", options.AnswersBytesMax, GatewayJson.MemoryPerMessageByte),
            () => options.AnswerBytesMax)
        {
            LengthMax = options.AnswerBytesMax,
            BlockingMax = options.ClientReadMax,
        };
        var requests = new AnswerBudget(
            options.Claim("requests", options.RequestsBytesMax, 3), static () => long.MaxValue)
        {
            BlockingMax = new[] { options.ClientReadMax, StallRule.BlockingMaxDefault }.Min(),
        };
        var identity = new ApiIdentity(node);
        var kv = new KvService(node, identity, options);
        var maintenance =
            new MaintenanceService(node, identity, time, options.QuotaOf ?? (_ => options.StoreQuotaBytes));
        var auth = new AuthService(node, authenticator, identity, _closing.Token);
        var cluster = new ClusterService(node, identity, _closing.Token);
        _leader = new LeaderRequirement(node, options, time);
        _streams = new WatchStreams(node, identity, options, time, logger);
        var coordination = new CoordinationMethods(node, _leader, identity, options, time, _closing.Token);
        DirectMethod[] direct =
        [
            Store("Range", kv.Range), Store("Put", kv.Put), Store("DeleteRange", kv.DeleteRange), Store("Txn", kv.Txn),
        ];
        GrpcMethod[] methods =
        [
            .. coordination.All,
            .. direct.Select(static method => method.Method),
            Unary(KvService.Name, "Compact", kv.Compact),
            new WatchMethod(_leader, _streams, options),
            Unary(ClusterService.Name, "MemberList", cluster.List),
            Unary(MaintenanceService.Name, "Status", maintenance.Status),
            Unary(MaintenanceService.Name, "HashKV", maintenance.HashKv),
            Unary(MaintenanceService.Name, "Hash", maintenance.Hash),
            Unary(MaintenanceService.Name, "Defragment", maintenance.Defragment),
            Unary(MaintenanceService.Name, "Alarm", maintenance.Alarm),
            Unary(MaintenanceService.Name, "Downgrade", MaintenanceService.Downgrade),
            Unary(MaintenanceService.Name, "MoveLeader", maintenance.MoveLeader),
            new SnapshotMethod(node, _leader, identity, options, _closing.Token),
            Unary(MaintenanceService.HealthName, "Check", maintenance.Check),
            new HealthWatchMethod(node, _leader, options, time, _closing.Token),
            .. auth.Methods.Select(method => Unary(AuthService.Name, method.Key, method.Value)),
            .. cluster.Changes.Select(method => Unary(ClusterService.Name, method.Key, method.Value)),
        ];
        var health = new HealthPage(node, time, options.FaultElsewhere);
        Pages = new Dictionary<string, PlainPage>(
            ProbePage.All(node, time, options.CheckStoresAsync), StringComparer.Ordinal)
        {
            ["/health"] = health,
            ["/debug/vars"] = new VariablesPage(node, identity),
        };
        Methods = methods;
        Array.ForEach(methods, method => host.Measure("etcd", method));
        _meter = new ApiMeter(host.MeterScope, methods, _streams, health, identity, node);
        _calls = new OpenCalls(options.OpenCallsMax);
        var gateway = new JsonGateway(methods, options, answers, requests, _closing.Token);
        var limits = new RequestLimits(_calls, answers, requests);
        var admission = new CallAdmission(node, authenticator);
        Requests = new RequestDispatcher(methods, gateway, limits, admission, options, time, logger);
        Direct = new DirectService(direct, node, admission, limits, options, time, logger);

        DirectMethod Store(string name, BeginStoreCall begin) => new(Unary(KvService.Name, name, begin.Invoke), begin);

        UnaryMethod Unary(string service, string name, BeginUnary begin) =>
            new(service, name, node, _leader, options, begin);
    }

    /// <summary>The methods of all services.</summary>
    public IReadOnlyList<GrpcMethod> Methods { get; }

    /// <summary>The pages for health and debugging, by path.</summary>
    public IReadOnlyDictionary<string, PlainPage> Pages { get; }

    /// <summary>Serves the requests.</summary>
    public RequestDispatcher Requests { get; }

    /// <summary>Serves the most frequent calls without Kestrel.</summary>
    public DirectService Direct { get; }

    /// <summary>Waits until no call is open, or until the time limit.</summary>
    public Task CallsEndedAsync(TimeSpan within, TimeSpan waitingWithin) => _calls.EndedAsync(within, waitingWithin);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_closing.IsCancellationRequested)
        {
            return;
        }
        _closing.Cancel();
        _closing.Dispose();
        _streams.Dispose();
        _leader.Dispose();
        _meter.Dispose();
    }
}
