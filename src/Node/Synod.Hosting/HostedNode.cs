using Synod.Blobs;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Load;
using Synod.Hosting.Metrics;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.Hosting.Upkeep;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.Node;
using Synod.Node.Checkup;
using Synod.Node.Limits;
using Synod.Node.Stores;
using Synod.Node.Stores.Registers.Relay;
using Synod.Node.Strength;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Hosting;

/// <summary>A node with everything that its client APIs use.</summary>
internal sealed class HostedNode
{
    private readonly NodeLife _life;
    private readonly RoundTripSampler _roundTrips;

    internal HostedNode(
        KeyValueNode node, HttpHost http, NodeLife life, RoundTripSampler roundTrips, HostUpkeep upkeep)
    {
        Node = node;
        Http = http;
        _life = life;
        _roundTrips = roundTrips;
        Upkeep = upkeep;
    }

    /// <summary>The node: it executes requests.</summary>
    public KeyValueNode Node { get; }

    /// <summary>The leaderless key-value store of the node; null if it has none.</summary>
    public IRegisterNode? Registers { get; init; }

    /// <summary>Sends messages to all members; null if the node has no registers.</summary>
    public IMemberRelay? Relay { get; init; }

    /// <summary>The object store of the node; null if it has none.</summary>
    public BlobNode? Blobs { get; init; }

    /// <summary>
    /// The nodes of the groups beside the key-value store, by the name of the group. A node is replaced after a
    /// <see cref="Contracts.StateStorageException.IsTemporary">temporary</see> fault.
    /// </summary>
    public IReadOnlyDictionary<string, StateMachineNode> Groups { get; init; } =
        new Dictionary<string, StateMachineNode>();

    /// <summary>The HTTP server that the APIs share.</summary>
    public HttpHost Http { get; }

    /// <summary>Checks passwords and tokens.</summary>
    public required Authenticator Authenticator { get; init; }

    /// <summary>The node's settings.</summary>
    public required NodeHostOptions Options { get; init; }

    /// <summary>The limits that follow from the memory of the process.</summary>
    public required MemoryBudget Memory { get; init; }

    /// <summary>Where an API claims its memory.</summary>
    public MemoryLedger Ledger { get; init; } = new();

    /// <inheritdoc cref="ClientContext.Spill"/>
    public SpillFile? Spill { get; init; }

    /// <summary>
    /// The memory of the keys. Other stores can lower it below <see cref="MemoryBudget.StoreBytesMax"/>.
    /// </summary>
    public MemoryShare Quota { get => field ??= new(Memory.StoreBytesMax); init; }

    /// <summary>The quota of the keys in memory and in files of values together.</summary>
    public MemoryShare TotalQuota { get => field ?? Quota; init; }

    /// <summary>The limits on clients.</summary>
    public required ClientLimits Clients { get; init; }

    /// <summary>How often this node began to lead or to follow another leader.</summary>
    public long LeaderChanges => _life.Keys.Observer.LeaderChanges;

    /// <summary>The active alarms of the cluster, as far as this node has applied them.</summary>
    public IReadOnlyList<Alarm> Alarms => _life.Keys.Observer.AlarmsRaised;

    /// <inheritdoc cref="NodeHost.State"/>
    public NodeState State => _life.Health.Refreshed().State;

    /// <summary>What keeps the stores of the cluster below full strength, as this node sees it.</summary>
    public IReadOnlyList<Weakness> Weaknesses => _life.Health.Refreshed().Weaknesses;

    /// <summary>What would hurt later, as <c>synod check</c> lists it.</summary>
    internal IReadOnlyList<Finding> Findings => _life.Checkup.Findings;

    /// <summary>Like <see cref="State"/>, for callers that need no count of failures. It causes no probe.</summary>
    internal NodeState OwnState => _life.Health.State;

    internal NodeCheckup Checkup => _life.Checkup;

    /// <inheritdoc cref="TimeOfDay.Read"/>
    internal Func<long?> AgreedTime => _life.TimeOfDay.Read;

    /// <inheritdoc cref="NodeHealth.SharesOverload"/>
    internal bool SharesOverload => _life.Health.SharesOverload;

    internal bool AreKeysStalled => _life.Stores.Stalls.PartOf(StoreName.Keys) != StalledPart.None;

    /// <inheritdoc cref="NodeHealth.Content"/>
    internal ContentReport? Content => _life.Health.Content;

    internal HostUpkeep Upkeep { get; }

    internal bool HasOtherStores => _life.Stores.Entries.ToArray().Any(static entry => entry.Name != StoreName.Keys);

    /// <inheritdoc cref="NodeHost.BackupAsync"/>
    public async Task<BackupSummary> BackupAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        var began = Http.Time.GetTimestamp();
        var client = new AuditClient(Authenticator.Audit, "application", null, "");
        var summary = await BackupAsync(destination, client, cancellationToken).ConfigureAwait(false);
        if (destination is FileStream or BufferedStream)
        {
            // The buffer can hide a full disk. Other streams need not support a flush.
            await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
        }
        if (summary.Warning is null)
        {
            CountBackup((int)Http.Time.GetElapsedTime(began).TotalSeconds);
        }
        return summary;
    }

    /// <inheritdoc cref="NodeHost.CheckStateAsync"/>
    public Task<NodeState> CheckStateAsync() => Task.Run(async () =>
    {
        await _life.Health.CheckAsync().ConfigureAwait(false);
        await _life.Health.RefreshAsync().ConfigureAwait(false);
        return OwnState;
    });

    /// <summary>Creates the context for the clients of an API, and publishes its request metrics.</summary>
    /// <param name="api">The name of the API in metrics and memory shares, such as <c>redis</c>.</param>
    public ClientContext ContextOf(string api)
    {
        var context = new ClientContext(api) { Authenticator = Authenticator, Ledger = Ledger, Spill = Spill };
        Http.Measure(api, context.Requests);
        context.Requests.Refusals = Http.RefusalsOf(api);
        context.Requests.Users = Http.Load.Of(api);
        return context;
    }

    /// <summary>
    /// Roughly the bytes of each open store, by its name. It can list many files, so call it seldom and on the pool.
    /// </summary>
    public IReadOnlyDictionary<string, long> EstimateBytes() => _life.Stores.Entries.ToArray()
        .DistinctBy(static entry => entry.Name.Text).ToDictionary(
            static entry => entry.Name.Text,
            entry => Ledger.Entries.FirstOrDefault(share => share.IsData && share.Part == entry.Name.Text)?.Share
                .Used?.Invoke() ?? entry.Store.EstimateBytes());

    /// <summary>The traffic of the connections to a peer.</summary>
    public PeerTraffic TrafficOf(NodeId peer) => _life.Context.Links.Peers.TrafficOf(peer);

    /// <summary>Round trips to a peer, sampled once a second.</summary>
    public DurationHistogram RoundTripsTo(NodeId peer) => _roundTrips.TimesOf(peer);

    /// <inheritdoc cref="NodeHealth.CheckAsync"/>
    internal Task<NodeState> CheckOwnStateAsync() => Task.Run(_life.Health.CheckAsync);

    /// <inheritdoc cref="NodeHealth.ProveAsync"/>
    internal Task<NodeState> ProveAsync() => Task.Run(_life.Health.ProveAsync);

    /// <inheritdoc cref="LoadExchange.AskAllAsync"/>
    internal Task<LoadReport> AskLoadAsync(int seconds, string? onlyUser, CancellationToken cancellation) =>
        LoadExchange.AskAllAsync(_life, Http.Load, seconds, onlyUser, cancellation);

    /// <summary>Notes that a caller has saved a good backup, which began so many seconds ago.</summary>
    internal void CountBackup(int ageSeconds)
    {
        if (Upkeep.Newest.Now is { } now && ageSeconds <= now.Time.ToUnixTimeSeconds())
        {
            Upkeep.Newest.Add([now with { Time = now.Time.AddSeconds(-ageSeconds) }]);
        }
    }

    internal Task<BackupSummary> BackupAsync(Stream destination, AuditClient client, CancellationToken cancellation) =>
        client.RunAsync(
            "backup", default,
            () => Upkeep.Turns.RunRequestedAsync(
                () => Task.Run(() => _life.BackupAsync(destination, cancellation), CancellationToken.None),
                cancellation));
}
