using Synod.Engine.Lifecycle;
using Synod.Hosting.Audit;
using Synod.Hosting.Checkup;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Load;
using Synod.Hosting.Metrics;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.Hosting.Threads;
using Synod.Hosting.Upkeep;
using Synod.Node;
using Synod.Node.Limits;
using Synod.Node.Machines;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;

namespace Synod.Hosting;

/// <summary>Gives a node its HTTP server, its metrics and the APIs of its options. None of them listens yet.</summary>
internal static class HostedApis
{
    public static HostedNode Create(
        NodeLife life, NodeHostOptions options, NodeTls tls, SocketPoller? poller, NodeLoad load, OpenParts parts)
    {
        var (limits, keys, setup) = (life.Context.Limits, life.Keys, life.Context.Setup);
        var roundTrips = new RoundTripSampler(keys.Node);
        var audit = parts.Add(new AuditTrail(setup.Loggers.CreateLogger(AuditTrail.Category), TimeProvider.System));
        var members = new MemberAudit(audit, keys.Service.Members);
        keys.Observer.MemberListChanged += () => members.Learned(keys.Service.Members);
        var metrics = parts.Add(new OpenParts()); // They outlast the server, which reads them.
        var http = parts.Add(new HttpHost(HttpOptionsOf(options, limits, tls), setup.Loggers) { Load = load });
        var checks = parts.Add(new Loops(life.Context.Machine, e => life.Context.Fault.ThreadFailed("checks", e)));
        http.RepeatShort = checks.RepeatShort;
        checks.RepeatShort(RoundTripSampler.Interval, roundTrips.Sample);
        checks.RepeatShort(RequestHistory.SampleInterval, load.Sample);
        var (groups, registers) = (new GroupNodes(life.Stores), RegistersOf(life));
        var own = metrics.Add(new NodeMetrics(keys.Service, keys.Observer, http.MeterScope));
        own.AddShares(limits.Ledger);
        own.AddLongWrites(keys.Node, groups, options.RefusesLongWrites);
        groups.Measure(metrics.Add(life.Measure(http.MeterScope)).Create("Synod.Engine"));
        http.BeforeScrape = life.Health.RefreshAsync;
        http.NodePages["/state"] = new StatePage(life.Health, life.Checkup, http.NewPageBuilder());
        var upkeep = new HostUpkeep(life, options.Backups, [options.PeerTls, options.ClientTls], audit, metrics);
        var facts = metrics.Add(new HostFacts(
            life, http, tls, PeerSecurity.PlainUrlOf(options), EqualSettings.Of(options), options.ReadNextStart,
            upkeep));
        life.Checkup.HostFacts = facts.Read;
        life.Checkup.RenewHostFacts = facts.RenewAsync;
        http.NodePages["/identity"] = new IdentityPage(keys.Node);
        http.NodePages[TimePage.Path] = new TimePage(life.TimeOfDay);
        var hosted = new HostedNode(keys.Service, http, life, roundTrips, upkeep)
        {
            Options = options,
            Authenticator = new Authenticator(keys.Service, options.Authentication, http.Time, setup.Log)
            {
                Audit = audit,
                IsInRevocationFile = id => tls.Clients?.Files.Revoked.Ids.Contains(id) == true,
            },
            Memory = limits.Memory,
            Ledger = limits.Ledger,
            Spill = options.FilesInMemory is null ? new SpillFile(options.DataDirectory, setup.Log) : null,
            Quota = limits.Quota,
            TotalQuota = limits.TotalQuota,
            Clients = limits.Clients,
            Groups = groups,
            Registers = registers?.Node,
            Relay = registers?.Relay,
            Blobs = life.Stores.All.OfType<BlobHost>().FirstOrDefault()?.Node,
        };
        http.NodePages["/check"] =
            new CheckPage(life, new("console") { Authenticator = hosted.Authenticator }, http.NewPageBuilder());
        http.NodePages["/drain"] = new DrainPage(life, new("console") { Authenticator = hosted.Authenticator });
        var scrapers = new ClientContext("console") { Authenticator = hosted.Authenticator };
        http.MaySeeUsers = async request =>
        {
            var caller = await scrapers.CallerOfPageAsync(request).ConfigureAwait(false);
            return hosted.Authenticator.Access.RightsOf(caller).IsRoot;
        };
        tls.Measure(http.MeterScope, hosted.Authenticator);
        foreach (var create in options.HttpApis)
        {
            http.Add(create(hosted));
        }
        http.Poller = registers is null ? null : poller; // An earlier attempt of the start has closed its own.
        foreach (var create in options.ConnectionApis)
        {
            http.Add(create(hosted));
        }
        foreach (var create in options.DedicatedHttpApis)
        {
            http.Add(create(hosted));
        }
        return hosted;
    }

    public static RegisterHost? RegistersOf(NodeLife life) => life.Stores.Find(StoreName.Registers) as RegisterHost;

    private static HttpHostOptions HttpOptionsOf(NodeHostOptions options, NodeLimits limits, NodeTls tls) => new()
    {
        ListenUrls = [.. options.ListenClientUrls.Select(url => url.ToString())],
        MetricsUrls = [.. options.ListenMetricsUrls.Select(url => url.ToString())],
        Tls = tls.Clients,
        ConnectionsMax = limits.Clients.ConnectionsMax,
        MemoryLimitsConnections = limits.Clients.MemoryLimitsConnections,
        StreamsPerConnectionMax = options.StreamsPerConnectionMax ?? HttpHostOptions.StreamsPerConnectionLimit,
        PingAfter = options.ClientPingAfter,
        PingTimeout = options.ClientPingTimeout,
        UnreadBytesMax = limits.Memory.UnreadBytesMax,
    };
}
