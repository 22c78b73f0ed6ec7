using Synod.Blobs;
using Synod.Hosting.Http;
using Synod.Hosting.Machines;
using Synod.Hosting.Security;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Watches;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;
using Synod.Storage.Memory;
using Synod.Transport.Memory;
using Synod.Transport.Tls;

namespace Synod.Hosting;

/// <summary>The settings of one node.</summary>
internal sealed record NodeHostOptions
{
    /// <summary>The default of <see cref="RequestBytesMax"/>: 1.5 MiB.</summary>
    public const int RequestBytesDefault = 1536 * 1024;

    /// <summary>The node's name, unique in the cluster.</summary>
    public required string Name { get; init; }

    /// <summary>The node's own directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Where the node listens for clients; empty if only this process uses it.</summary>
    public required IReadOnlyList<NodeUrl> ListenClientUrls { get; init; }

    /// <summary>Additional addresses that serve only metrics and health.</summary>
    public IReadOnlyList<NodeUrl> ListenMetricsUrls { get; init; } = [];

    /// <summary>The addresses that the member list gives to clients.</summary>
    public required IReadOnlyList<NodeUrl> AdvertiseClientUrls { get; init; }

    /// <summary>Where the node listens for the other members.</summary>
    public required NodeUrl ListenPeerUrl { get; init; }

    /// <summary>
    /// The directory with this node's secret key and the public keys of all members, or null. Only peer links over ZeroMQ
    /// use keys.
    /// </summary>
    public string? PeerKeysDirectory { get; init; }

    /// <summary>The certificates for client addresses with TLS, or null.</summary>
    public TlsSettings? ClientTls { get; init; }

    /// <summary>The certificates for the links to other members, or null.</summary>
    public TlsSettings? PeerTls { get; init; }

    /// <summary>The settings of passwords and tokens.</summary>
    public AuthenticationOptions Authentication { get; init; } = new();

    /// <summary>All initial members, including this one, in order of their names.</summary>
    public required IReadOnlyList<ClusterMember> InitialCluster { get; init; }

    /// <summary>
    /// Lets the node find its cluster; null for fixed members. <see cref="InitialCluster"/> then counts only for a data
    /// directory that was created with it.
    /// </summary>
    public DiscoveryOptions? Discovery { get; init; }

    /// <summary>Distinguishes clusters whose members have equal names and addresses.</summary>
    public string InitialClusterToken { get; init; } = "synod-cluster";

    /// <summary>
    /// Whether the cluster exists already. With an empty data directory the node then joins it.
    /// </summary>
    public bool ExpectsExistingCluster { get; init; }

    /// <summary>
    /// Whether an empty data directory founds the cluster. Set it for the first start only. Without it, a node founds
    /// a cluster only if all addresses of members are on loopback.
    /// </summary>
    public bool FoundsCluster { get; init; }

    /// <summary>How long a new or damaged node waits for its cluster before its start fails.</summary>
    public TimeSpan JoinTimeout => ElectionTimeout * NodeSettings.JoinElectionTimeouts;

    /// <summary>The time between a leader's heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The time without a heartbeat after which a node tries to lead; at least five heartbeats.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Of the members that have proved their work, one with the highest number leads.</summary>
    public byte LeaderPriority { get; init; }

    /// <summary>State machines that the node replicates beside its key-value store. The same on every member.</summary>
    public IReadOnlyList<GroupOptions> Groups { get; init; } = [];

    /// <summary>The leaderless key-value store of the node; null if it has none. The same on every member.</summary>
    public RegisterHostOptions? Registers { get; init; }

    /// <summary>The object store of the node; null if it has none. All members have one, or none.</summary>
    public BlobOptions? Blobs { get; init; }

    /// <summary>Further stores, which the node runs if its data directory or another member has them.</summary>
    public StandbyStores Standby { get; init; } = new();

    /// <summary>Creates the HTTP APIs that have addresses of their own.</summary>
    public IReadOnlyList<Func<HostedNode, IDedicatedHttpApi>> DedicatedHttpApis { get; init; } = [];

    /// <summary>Creates the client APIs that have a protocol and addresses of their own.</summary>
    public IReadOnlyList<Func<HostedNode, IConnectionApi>> ConnectionApis { get; init; } = [];

    /// <summary>How much history the store keeps.</summary>
    public CompactionOptions Compaction { get; init; } = new();

    /// <summary>
    /// A snapshot is due after this many decrees; null for the default. A large snapshot also waits for enough bytes of
    /// decrees, see <see cref="Engine.Snapshots.SnapshotOptions.JournalPerSnapshotMin"/>.
    /// </summary>
    public ulong? SnapshotCount { get; init; }

    /// <summary>The quota of the store in bytes; 0 for a third of the disk.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>The longest request that writes, in bytes.</summary>
    public int RequestBytesMax { get; init; } = RequestBytesDefault;

    /// <summary>
    /// The most comparisons of a transaction, and operations of each branch. Members can differ in it.
    /// </summary>
    public int TransactionOperationsMax { get; init; } = CommandLimits.Default.TransactionOperationsMax;

    /// <summary>
    /// Whether this node refuses the writes that would delay other clients for more than about 100 ms. Members can
    /// differ in it. The tree of ZooKeeper has an option of its own.
    /// </summary>
    public bool RefusesLongWrites { get; init; }

    /// <summary>Whether the API for keys is also served as JSON.</summary>
    public bool ServesJson { get; init; } = true;

    /// <summary>See <see cref="HttpHostOptions.PingAfter"/>.</summary>
    public TimeSpan ClientPingAfter { get; init; } = new HttpHostOptions().PingAfter;

    /// <summary>See <see cref="HttpHostOptions.PingTimeout"/>.</summary>
    public TimeSpan ClientPingTimeout { get; init; } = new HttpHostOptions().PingTimeout;

    /// <summary>The most streams on one client connection; null for no limit.</summary>
    public int? StreamsPerConnectionMax { get; init; }

    /// <summary>Creates the HTTP APIs of the node.</summary>
    public IReadOnlyList<Func<HostedNode, IHttpApi>> HttpApis { get; init; } = [];

    /// <summary>A watcher that asked for progress gets the revision after this time without events.</summary>
    public TimeSpan WatchProgressInterval { get; init; } = new WatchLimits().ProgressInterval;

    /// <summary>
    /// Whether a thread that has received a packet or a request may run the core's turn under light load. Packets
    /// arrive on the runtime's thread for socket events, so the loggers must never block. See
    /// docs/internals/threads.md.
    /// </summary>
    public bool TurnsInline { get; init; }

    /// <summary>Whether the operator trusts the network, so that ports may be open to other machines.</summary>
    public bool Insecure { get; init; }

    /// <summary>Where the APIs with ports of their own listen.</summary>
    internal IReadOnlyList<string> OtherApiUrls { get; init; } = [];

    /// <summary>The settings of those APIs that must be equal on all members.</summary>
    internal IReadOnlyList<SharedSetting> SharedApiSettings { get; init; } = [];

    /// <summary>Reads the files of the settings again. It can block, and its calls must not overlap.</summary>
    internal Func<NextStart> ReadNextStart { get; init; } = static () => NextStart.Same;

    /// <inheritdoc cref="NodeSettings.IsTrial"/>
    internal bool IsTrial { get; init; }

    /// <inheritdoc cref="NodeSettings.StillWaits"/>
    internal Action<string>? StillWaits { get; init; }

    /// <summary>The secret from which the members derive the certificates of their links, or null.</summary>
    public string? ClusterSecret { get; init; }

    /// <summary>Connects this node with others in the same process; null for connections over the network.</summary>
    internal MemoryNetwork? PeersInMemory { get; init; }

    /// <summary>Serves the peer URLs that select ZeroMQ; null if this program lacks that transport.</summary>
    internal IZeroMqTransport? ZeroMq { get; init; }

    /// <summary>Null if the node writes no backups by itself.</summary>
    internal BackupPlan? Backups { get; init; }

    /// <summary>Keeps the files of the node in memory; null for the real file system.</summary>
    internal MemoryMedium? FilesInMemory { get; init; }

    /// <summary>The part that decides the life of the node.</summary>
    internal NodeSettings ToSettings() => new(Name, DataDirectory, InitialCluster)
    {
        InitialClusterToken = InitialClusterToken,
        ListenPeerUrl = ListenPeerUrl,
        HeartbeatInterval = HeartbeatInterval,
        LeaderPriority = LeaderPriority,
        ElectionTimeout = ElectionTimeout,
        AdvertiseClientUrls = AdvertiseClientUrls,
        PeerKeysDirectory = PeerKeysDirectory,
        Discovery = Discovery,
        ExpectsExistingCluster = ExpectsExistingCluster,
        IsTrial = IsTrial,
        StillWaits = StillWaits,
        Compaction = Compaction,
        SnapshotCount = SnapshotCount,
        QuotaBytes = QuotaBytes,
        RequestBytesMax = RequestBytesMax,
        RefusesLongWrites = RefusesLongWrites,
        RequiresUsers = Authentication.IsRequired,
        AdmitsCertificates = Authentication.AdmitsCertificates,
        WatchProgressInterval = WatchProgressInterval,
        TurnsInline = TurnsInline,
        FurtherApis = ConnectionApis.Count + DedicatedHttpApis.Count,
    };

    /// <exception cref="NodeStartException">A group is invalid.</exception>
    internal List<StorePlan> ToStores()
    {
        GroupOptions.Validate(Groups);
        var withoutLog = new StandbyStores { Registers = Registers, Blobs = Blobs }.WithoutLog();
        return [.. Groups.Select(static group => new GroupPlan(group)), .. withoutLog];
    }

    /// <summary>These options with what the start has found: a place in a cluster, and stores on the disk.</summary>
    internal NodeHostOptions With(NodeSettings placed, IReadOnlyList<StorePlan> stores) => this with
    {
        Name = placed.Name,
        InitialCluster = placed.InitialCluster,
        InitialClusterToken = placed.InitialClusterToken,
        ExpectsExistingCluster = placed.ExpectsExistingCluster,
        AdvertiseClientUrls = placed.AdvertiseClientUrls,
        Discovery = placed.Discovery,
        Groups = [.. stores.OfType<GroupPlan>().Select(static group => group.Options)],
        Registers = stores.OfType<RegisterPlan>().FirstOrDefault()?.Options,
        Blobs = stores.OfType<BlobPlan>().FirstOrDefault()?.Options,
    };
}
