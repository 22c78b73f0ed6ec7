using System.Collections.Concurrent;
using System.Globalization;
using Synod.Blobs.Chunks;
using Synod.Blobs.Ledger;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs;

/// <summary>
/// One member of the object store. A <i>blob</i> is the content of one put or one part: a list of chunks. The host
/// calls <see cref="Turn"/>; any thread may call the other members. They throw <see cref="BlobException"/>.
/// </summary>
internal sealed class BlobNode
{
    private readonly Func<Instant> _turnCalls;
    private readonly MaintenanceSchedule _maintenance;
    private ulong _lastId;

    /// <summary>Builds a node. It sends nothing before its first turn.</summary>
    public BlobNode(BlobOptions options, BlobEnvironment environment)
    {
        (Options, Environment, _lastId) = (options, environment, environment.Seed);
        Actor = new ActorContext(environment.Wake);
        Placement = new LayoutKeeper(this);
        Ledger = new LedgerKeeper(this);
        Admission = new StoreAdmission(this);
        Relay = new MetadataRelay(this);
        Census = new Census(this);
        Registers = new RegisterCalls(environment.Registers, Relay);
        Catalog = new Catalog(Registers);
        Local = new LocalChunks(environment.Disk);
        Calls = new PeerCalls(this);
        Copies = new ChunkCopies(this);
        Clock = new ClusterClock(this);
        _turnCalls = Calls.Turn;
        _maintenance = new MaintenanceSchedule(this);
        Actor.Post(_ => _maintenance.Start(), null);
    }

    /// <summary>The buckets and objects.</summary>
    public Catalog Catalog { get; }

    /// <summary>Figures for metrics.</summary>
    public BlobCounters Counters { get; } = new();

    /// <summary>Why the registers of the object store have stopped, or null.</summary>
    public string? Fault => Environment.Registers.Fault;

    /// <summary>
    /// The newest configuration in which every chunk is known to be on a quorum. Read it between turns.
    /// </summary>
    public ulong CompleteAt => _maintenance.CompleteAt;

    /// <summary>
    /// The voters that have all chunks, on the way to that quorum. The registers have completed the change to their
    /// configuration. Read it between turns.
    /// </summary>
    public (ulong Under, IReadOnlyList<NodeId> Members) Holders => _maintenance.Holders;

    /// <summary>The used part of the memory for metadata; 1 means full.</summary>
    public double MetadataFill => Relay.IsNeeded && Placement.View is { } view
        ? view.Members.Max(static member => member.Listed.IsVoter ? member.Report?.MetadataPercent ?? 0 : 0) / 100.0
        : Environment.MetadataFill();

    /// <summary>Unused: every member understands settings of buckets, grants and access keys.</summary>
    public bool AreMembersUpgraded => Environment.AreMembersUpgraded();

    internal ClusterClock Clock { get; }

    internal BlobOptions Options { get; }

    internal BlobEnvironment Environment { get; }

    internal ActorContext Actor { get; }

    internal RegisterCalls Registers { get; }

    internal LocalChunks Local { get; }

    internal PeerCalls Calls { get; }

    internal ChunkCopies Copies { get; }

    internal LayoutKeeper Placement { get; }

    internal LedgerKeeper Ledger { get; }

    internal StoreAdmission Admission { get; }

    internal MetadataRelay Relay { get; }

    internal Census Census { get; }

    /// <summary>The uploads that run in this process, by blob.</summary>
    internal ConcurrentDictionary<ulong, BlobUpload> Uploads { get; } = new();

    /// <summary>The objects that clients have read since the start; null after the first pass.</summary>
    internal ConcurrentDictionary<ObjectKey, bool>? FirstDownloads { get; set; } = new();

    internal BlobMembers Members => Environment.Members()
        ?? throw new BlobException(BlobFailure.Unavailable, "This node does not belong to a cluster yet.");

    /// <summary>One turn. Returns when the next one is due if no input comes.</summary>
    public Instant Turn(Instant now) => Actor.Turn(now, _turnCalls);

    /// <summary>Returns a random number that this process has not returned before.</summary>
    public ulong NewId() => SplitMix64.Mix(Interlocked.Increment(ref _lastId));

    /// <summary>Returns the id for the next version of an object in a bucket.</summary>
    public string NewVersionId(Bucket bucket) => bucket.Versioning == Versioning.Enabled
        ? NewId().ToString("x16", CultureInfo.InvariantCulture)
        : ObjectVersion.NullId;

    /// <summary>
    /// Returns the time for a new version or multipart upload: the given one, unless this node's clock is behind.
    /// </summary>
    public ValueTask<DateTimeOffset> CorrectAsync(DateTimeOffset now) => Clock.CorrectAsync(now);

    /// <summary>Creates an upload for a key. The caller disposes it.</summary>
    public BlobUpload NewUpload(ObjectKey key) => new(this, key);

    /// <summary>Reads the list of chunks of a blob.</summary>
    public async Task<IReadOnlyList<ChunkId>> ChunksOfAsync(ObjectKey key, ulong blob)
    {
        (Placement.IsOn ? null : FirstDownloads)?.TryAdd(key, true);
        return (await Registers.ReadAsync(RegisterKeys.OfList(key, blob))).Payload is { } list
            ? RecordCodec.ReadList(list)
            : throw new BlobException(BlobFailure.Missing, "The object was replaced or deleted while it was read.");
    }

    /// <summary>Reads a chunk from this node's disk, or else from another node. The caller may release it.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(ChunkId id) =>
        await Environment.Disk.ReadAsync(id) ?? await Actor.RunAsync(() => Copies.ReadAsync(id));

    /// <summary>
    /// For the result of a change that would fail if it were repeated. After a lost write, a member without a vote
    /// looks for that result. Without an ended upload in it, two rival requests could both succeed. The next pass
    /// removes that upload.
    /// </summary>
    internal ObjectRecord MakeUnique(ObjectRecord record) =>
        Relay.IsNeeded ? record.Begin(NewId(), Environment.Self, Uploads.ContainsKey) : record;
}
