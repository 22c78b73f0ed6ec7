using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Metrics;
using Synod.Api.Etcd.Services;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.KeyValue;
using Synod.Node.Limits;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// The etcd v3 API: gRPC, the same calls as JSON over HTTP, and etcd's pages for health and debugging.
/// </summary>
internal sealed class EtcdApi : IHttpApi
{
    /// <summary>
    /// The time for open streams to end before the host closes connections. Kestrel drops the status of a stream that
    /// ends while its connection closes.
    /// </summary>
    private static readonly TimeSpan CallsEndWithin = TimeSpan.FromMilliseconds(500);

    /// <summary>The same time limit for watches and other calls that wait for other clients.</summary>
    private static readonly TimeSpan WaitingCallsEndWithin = TimeSpan.FromSeconds(2);

    private readonly ApiServices _services;
    private readonly EtcdMetrics? _nodeMetrics;

    /// <summary>Creates the API. Add it to the host, which disposes it.</summary>
    /// <param name="node">Executes the requests.</param>
    /// <param name="options">Limits.</param>
    /// <param name="host">The HTTP server.</param>
    public EtcdApi(INode node, EtcdApiOptions options, HttpHost host)
        : this(node, options, host, null, null)
    {
    }

    private EtcdApi(
        INode node, EtcdApiOptions options, HttpHost host, EtcdMetrics? nodeMetrics, Authenticator? authenticator)
    {
        ArgumentNullException.ThrowIfNull(node);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(host);
        var log = host.Loggers.CreateLogger("Synod.Api.Etcd");
        authenticator ??= new Authenticator(node, new AuthenticationOptions(), host.Time, log);
        _services = new ApiServices(node, authenticator, options, host, log);
        _nodeMetrics = nodeMetrics;
    }

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, PlainPage> Pages => _services.Pages;

    /// <inheritdoc/>
    public IReadOnlyList<KeyValuePair<string, string>> Versions =>
    [
        new("etcdserver", ProtocolVersion.Server),
        new("etcdcluster", ProtocolVersion.Cluster),
        new("storage", ProtocolVersion.Storage),
    ];

    /// <summary>
    /// Creates the API of a hosted node, with limits that fit its memory, and with etcd's metrics of the node.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="originsAllowed">See <see cref="EtcdApiOptions.OriginsAllowed"/>.</param>
    public static EtcdApi For(HostedNode node, IReadOnlyList<string> originsAllowed)
    {
        ArgumentNullException.ThrowIfNull(node);
        var options = new EtcdApiOptions
        {
            OriginsAllowed = originsAllowed,
            RefusalOfPeerUrl = (url, all, isMove) => PeerSecurity.RefusalOfPeerUrl(node.Options, url, all, isMove),
            ServesJson = node.Options.ServesJson,
            TransactionOperationsMax = node.Options.TransactionOperationsMax,
            StoreQuotaBytes = node.Memory.StoreBytesMax,
            QuotaOf = size => size.QuotaOf(node.Quota.BytesMax, node.TotalQuota.BytesMax),
            Ledger = node.Ledger,
            OpenCallsMax = node.Clients.OpenCallsMax,
            // The node can take one election timeout to notice that the leader is gone. So a call ends about three
            // timeouts after the leader's last heartbeat, or earlier.
            LeaderLossGrace = 2 * node.Options.ElectionTimeout,
            WriteRequestBytesMax = node.Options.RequestBytesMax,
            MessageBytesMax = node.Options.RequestBytesMax + MemoryBudget.MessageOverheadBytes,
            // The longest request is twice as long as JSON.
            RequestsBytesMax = Math.Max(
                node.Memory.RequestsBytesMax, 2L * (node.Options.RequestBytesMax + MemoryBudget.MessageOverheadBytes)),
            AnswerBytesMax = GrpcFrame.AnswerBytesMax,
            AnswersBytesMax = node.Memory.AnswersBytesMax,
            WatchBacklogsBytesMax = node.Memory.WatchBacklogsBytesMax,
            Origin = () => node.Node.Node.Membership.List?.Origin ?? 0,
            SnapshotSent = node.Upkeep.NoteSnapshot,
            IsStalled = () => node.AreKeysStalled,
            FaultElsewhere = () => node.OwnState.Stores.FirstOrDefault(
                static status => status.Condition == StoreCondition.Stopped) switch
            {
                null => null,
                { Store.HasLog: false } => "REGISTERS STOPPED after a fault, which the log shows; restart this member",
                var group => $"STORE STOPPED: {group}",
            },
            SharesOverload = () => node.SharesOverload,
            CheckStoresAsync = async () =>
                await node.CheckOwnStateAsync().ConfigureAwait(false) is { Problem: not null } state
                    ? state.ToString()
                    : null,
        };
        return new EtcdApi(node.Node, options, node.Http, new EtcdMetrics(node), node.Authenticator);
    }

    /// <inheritdoc/>
    public Task? TryServe(HttpExchange exchange) => _services.Requests.TryServe(exchange);

    /// <inheritdoc/>
    public bool IsForOperators(string path) =>
        path.Split('/') is ["", "etcdserverpb.Maintenance" or "etcdserverpb.Cluster" or "etcdserverpb.Auth", _];

    /// <inheritdoc/>
    public ConnectionDelegate InterceptHttp2(ConnectionDelegate kestrel) =>
        connection => SplitConnection.ServeAsync(connection, kestrel, _services.Direct);

    /// <inheritdoc/>
    public void WriteMetrics(StringBuilder text)
    {
        foreach (var histogram in _nodeMetrics?.Histograms ?? [])
        {
            histogram.WriteTo(text);
        }
        GrpcMetrics.WriteTo(text, _services.Methods);
    }

    /// <summary>Ends open calls with a status that tells clients to use another member.</summary>
    public async ValueTask DisposeAsync()
    {
        _services.Dispose();
        await _services.CallsEndedAsync(CallsEndWithin, WaitingCallsEndWithin).ConfigureAwait(false);
        _nodeMetrics?.Dispose();
    }
}
