using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Gateway;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Api.Etcd.Metrics;
using Synod.Api.Etcd.Streaming;
using Synod.Api.Etcd.Watching;
using Synod.Engine.Requests;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Services;

/// <summary>Creates and connects all methods and pages of the API.</summary>
internal sealed class ApiServices : IDisposable
{
    private readonly LeaderRequirement _leader;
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
        var renewals = new LeaseRenewals(node, time);
        var waiters = new WaiterLeases(renewals, time);
        var refusals = host.RefusalsOf("etcd");
        _leader = new LeaderRequirement(node, options, host);
        var streams = new WatchStreams(node, identity, options, time, logger);
        DirectMethod[] direct =
        [
            Store("Range", kv.Range), Store("Put", kv.Put), Store("DeleteRange", kv.DeleteRange), Store("Txn", kv.Txn),
        ];
        GrpcMethod[] methods =
        [
            .. new LeaseService(renewals, identity, time).MethodsOf(Service("etcdserverpb.Lease")),
            .. LockService.MethodsOf(Service("v3lockpb.Lock"), caller => new(Queue(caller), identity)),
            .. ElectionService.MethodsOf(Service("v3electionpb.Election"), caller => new(Queue(caller), identity)),
            .. direct.Select(static method => method.Method),
            new UnaryMethod(Service(KvService.Name), "Compact", kv.Compact),
            new RangeStreamMethod(Service(KvService.Name), kv.RangeStream),
            new WatchMethod(Service("etcdserverpb.Watch"), streams) { WaitsForOthers = true },
            .. new MaintenanceService(
                node, identity, time, options.QuotaOf ?? (_ => options.StoreQuotaBytes), options.SnapshotSent)
                .MethodsOf(Service("etcdserverpb.Maintenance")),
            .. new HealthService(node, time).MethodsOf(Service("grpc.health.v1.Health")),
            .. new AuthService(Service("etcdserverpb.Auth"), node, authenticator, identity).Methods,
            .. new ClusterService(Service("etcdserverpb.Cluster"), node, identity, options).Methods,
        ];
        var checks = new HealthChecks(node, time);
        var health = new HealthPage(node, checks, options.FaultElsewhere);
        Pages = new Dictionary<string, PlainPage>(
            ProbePage.All(node, checks, options.CheckStoresAsync, options.SharesOverload), StringComparer.Ordinal)
        {
            ["/health"] = health,
            ["/debug/vars"] = new VariablesPage(node, identity),
        };
        Methods = methods;
        Array.ForEach(methods, method => host.Measure("etcd", method));
        _meter = new ApiMeter(host.MeterScope, methods, streams, health, identity);
        _calls = new OpenCalls(options.OpenCallsMax);
        var gateway = new JsonGateway(methods, options, answers, requests, _closing.Token);
        var limits = new RequestLimits(_calls, answers, requests);
        var admission = new CallAdmission(node, authenticator);
        Requests = new RequestDispatcher(methods, gateway, limits, admission, options, time, logger);
        Direct = new DirectService(direct, node, admission, limits, options, time, logger);

        GrpcService Service(string name) => new(name, node, _leader, options, _closing.Token)
        {
            Refusals = refusals,
            Users = host.Load.Of("etcd"),
        };

        DirectMethod Store(string name, ParseRequest<IStoreCall> begin) =>
            new(new UnaryMethod(Service(KvService.Name), name, begin), begin);

        OwnershipQueue Queue(Caller caller) => new(new StoreAccess(node, caller), waiters, time);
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
        _leader.Dispose();
        _meter.Dispose();
    }
}
