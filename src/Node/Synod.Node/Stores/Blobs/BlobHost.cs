using Microsoft.Extensions.Logging;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.Node.Backup;
using Synod.Node.Limits;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores.Blobs.Files;
using Synod.Node.Stores.Registers;
using Synod.Node.Strength;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs;

/// <summary>
/// Runs the object store of a node: registers that no other API can reach, the chunk files, and one actor.
/// </summary>
internal sealed class BlobHost : IHostedStore, IStoreShortage
{
    private const uint ChunksGroup = SharedLinks.GroupsMax - 3;

    /// <summary>
    /// Uploads are refused when this part of the memory for metadata is used. The rest lets begun uploads and deletions
    /// complete.
    /// </summary>
    private const double UploadsPart = 8.0 / 9;

    private readonly StoreContext _context;
    private readonly RegisterHost _registers;
    private readonly ChunkCopy _copy;
    private readonly PlacementHost _placement;
    private readonly ILogger _logger;
    private readonly IActor _actor;
    private readonly NextTurn _nextTurn = new();
    private IDataFiles? _files;
    private ChunkFiles? _chunks;
    private long _passesSeen;
    private volatile bool _awaitsRoom;

    /// <summary>Null when the chunks have the mark of this cluster. That is before the first one is stored.</summary>
    private ChunkOwner? _unmarked;

    /// <summary>The repairs at the last line about a complete pass; null before it, and while chunks lack.</summary>
    private long? _repairsLogged;

    private BlobHost(RegisterHost registers, StoreContext context)
    {
        (_registers, _context, _logger) = (registers, context, context.Setup.Loggers.CreateLogger("Synod.Blobs"));
        _placement = new PlacementHost(context.Keys.Node, () => context.Machine.Now);
        _copy = new ChunkCopy(registers.Copy)
        {
            // A learner that was ready before the cluster began to place chunks stays so.
            HasShare = () => Node.Placement.WasOnAtStart && (ContentCopies?)context.Board.List?.ContentCopies switch
            {
                ContentCopies.Three => true,

                // It can have lost chunks that it had yet to give away. After its first pass, every status counts that.
                ContentCopies.All => Node.Counters.Passes == 0,
                _ => false,
            },
        };
        _actor = context.Machine.CreateActor("chunks", Turn, context.Fault.ActorFailed);
        Probes =
        [
            .. registers.Probes,
            new StoreProbe(ProofStep.Files, () => _chunks!.ProbeAsync()),
            new StoreProbe(ProofStep.Turn, () => _nextTurn.AwaitAsync(_actor.Wake)),
        ];
    }

    public BlobNode Node { get; private set; } = null!;

    public StoreStatus Status
    {
        get
        {
            var counters = Node.Counters;
            var status = _copy.Check(_registers.Status, counters.HasCaughtUp, counters.Missing, counters.Repaired);
            return status.Condition == StoreCondition.Ready && _awaitsRoom
                ? status with { Condition = StoreCondition.Incomplete, Problem = "the disk is too full for new chunks" }
                : status;
        }
    }

    public StoreWork Work => _registers.Work;

    public IReadOnlyList<StoreProbe> Probes { get; }

    public bool IsDiskFull => _registers.IsDiskFull || !_chunks!.HasRoom || Node.Counters.WasDiskFull;

    public long MissingChunks => Node.Counters.Missing;

    public long FreeBytesMin => _chunks!.FreeBytesMin;

    public ContentReport? Content => _placement.Describe(Node.Placement.View);

    private bool AwaitsChunks => _copy.AwaitsChunks(Node.Counters.HasCaughtUp);

    public static async Task<BlobHost> OpenAsync(
        BlobOptions options, StoreContext context, CancellationToken cancellationToken)
    {
        const string Part = "objects";
        var ledger = context.Limits.Ledger;
        var registers = new RegisterHostOptions { Function = new CompareAndSet(), Limits = RecordRoom.Limits };
        var bytes = (long)Math.Ceiling(new MemoryBudget(ledger.MemoryBytes).ObjectMetadataBytesMax / UploadsPart);
        var shares = new RegisterShares(Part, ledger.ClaimData(Part, bytes, bytes), registers.Limits, context.Limits);
        var opened = new BlobHost(
            await RegisterHost.OpenAsync(registers, BlobKind.Metadata, shares, context, cancellationToken), context);
        try
        {
            opened.OpenChunks(options);
            return opened;
        }
        catch
        {
            // Otherwise the next attempt could not open the links.
            Array.ForEach([StoreName.Objects.Number, ChunksGroup], context.Links.Share().Close);
            await opened.DisposeAsync();
            throw;
        }
    }

    public void Wake() => _registers.Wake();

    public long EstimateBytes() => _registers.EstimateBytes() + (Node.Placement.View is { Layout: not null } view
        ? view.ContentBytes
        : _context.Machine.Files.BytesBelow(_files!.Path));

    public Task<string> SaveAsync(ArchiveWriter archive) => new BlobPart(archive).SaveAsync(Node, _registers.Node);

    /// <summary>Every request needs the metadata, so none succeeds without it.</summary>
    public void Stop() => _registers.Stop();

    public void Measure(Meters meters)
    {
        var counters = Node.Counters;
        var meter = meters.Create("Synod.Blobs");
        meter.CreateObservableCounter(
            "synod.blobs.passes", () => counters.Passes, description: "Finished passes of repair and collection.");
        meter.CreateObservableCounter(
            "synod.blobs.chunks.repaired", () => counters.Repaired, description: "Chunks copied from other nodes.");
        meter.CreateObservableCounter(
            "synod.blobs.chunks.collected", () => counters.Collected, description: "Unreferenced chunks deleted.");
        meter.CreateObservableGauge(
            "synod.blobs.chunks.missing", () => Math.Max(counters.Missing, AwaitsChunks ? 1 : 0),
            description: "Chunks that the last pass lacked; at least 1 until a pass has found all.");
        meter.CreateObservableGauge(
            "synod.blobs.metadata.percent", () => (long)(100 * Node.MetadataFill),
            description: "The used part of the memory for the metadata of objects.");
        _placement.Measure(meter, Node, () => _context.RefreshProofs());
    }

    public void Start()
    {
        _registers.Start();
        _actor.Start();
    }

    public async ValueTask DisposeAsync()
    {
        _actor.Stop(_logger);
        await _registers.DisposeAsync();
        _chunks?.Dispose();
        _files?.Dispose();
        _actor.Dispose();
    }

    private void OpenChunks(BlobOptions options)
    {
        var (record, registers) = (_context.Directory.Record, _registers.Node);
        _unmarked = new ChunkOwner(_context.Machine, _context.Directory.Files.Path);
        _unmarked.MoveAsideIfForeign(record.Identity, _context.Board.List, _logger);
        _files = _context.Directory.OpenBelow(BlobKind.ChunksName);
        options = RestoredShare.Apply(options, _context.Machine.Files, _files.Path, _context.Board.List);
        if (_context.Settings.Discovery is not null)
        {
            // A platform stops several instances at once, and waits for no drain. So no member may turn placement on.
            options = options with { Placement = options.Placement with { Copies = ContentCopies.All } };
        }
        _chunks = new ChunkFiles(
            _context.Machine, _files.Path, () => registers.Bytes, _logger, _context.Fault.ActorFailed,
            writesPacks: true, options.Placement.CapacityBytes);
        var peers = _context.Links.Share().Open(ChunksGroup, record.Identity, _actor.Wake);
        Node = new BlobNode(options, _context.Machine.Tune(new BlobEnvironment(
            record.Node, registers, peers, _chunks, Members, _context.Machine.NextRandom(), _actor.Wake)
        {
            Warn = _logger.RepairIncomplete,
            MetadataFill = () => registers.Bytes / (registers.BytesMaxOfCluster * UploadsPart),
            IsDiskFull = () => !_chunks.HasRoom,
            IsGateOpen = () => _context.Board.Gate.IsOpen,
            WasListingComplete = () => _chunks.WasListingComplete,
            CatchUpMetadata = CatchUpMetadataAsync,
            FreeDeletedSpace = _chunks.FreeDeletedSpaceAsync,
            Clock = _context.Machine.Time.GetUtcNow,
            Placement = _placement.EnvironmentWith(_chunks.MeasureSpace),
        }));
    }

    private BlobMembers? Members() => _context.Board.List is { } list
        ? new(list.Voters, list.PreviousVoters, _registers.Copy.WrittenUnder >= list.Voters.Number)
        : null;

    private Instant Turn(Instant now)
    {
        if (_context.Settings.Discovery is not null && Node.Placement.IsOn && !_context.Fault.Reason.IsCompleted)
        {
            _context.Fault.Raise("this cluster has had --s3-copies 3, which does not work with discovery. Start the "
                + "node with --initial-cluster, or restore a backup into a cluster with discovery");
        }
        if (_unmarked is not null && _context.Board.List is { } list)
        {
            _unmarked.Mark(_context.Directory.Record.Identity, list, _logger);
            _unmarked = null;
        }
        if (_awaitsRoom || !Node.Counters.HasCaughtUp)
        {
            _awaitsRoom = MustAwaitRoom();
        }
        _nextTurn.Reached();
        var next = Node.Turn(now);
        _copy.WrittenUnder = Node.CompleteAt;
        if (Node.Holders is var (under, holders) && !ReferenceEquals(holders, _context.Board.ChunkHolders?.Members))
        {
            _context.Board.ChunkHolders = new ChunkHolders(under, holders);
        }
        _placement.Publish(Node.Placement.View);
        LogCompletePass(Node.Counters);
        return next;
    }

    /// <summary>With three copies, any other member can take the chunks of a full one.</summary>
    private bool MustAwaitRoom()
    {
        var self = Node.Environment.Self;
        if (_context.Board.List is not { } list || (ContentCopies)list.ContentCopies == ContentCopies.Three
            || !list.Voters.IsVoter(self) || _chunks!.HasRoom)
        {
            return false;
        }
        var full = list.Voters.Voters.Count(
            voter => voter == self || _context.Links.Reports.ReportsOf(voter).Any(static report => report.IsDiskFull));
        return ChunkCopy.AwaitsRoom(list.Voters.Voters.Count, full);
    }

    private async Task<bool> CatchUpMetadataAsync()
    {
        var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _registers.Node.CatchUp(ended.SetResult);

        // Registers on a full disk cannot catch up, and only the deletion of chunks can make room for them.
        return await ended.Task || _registers.IsDiskFull;
    }

    /// <summary>A node votes before it has the chunks, so its vote does not show that a refill is over.</summary>
    private void LogCompletePass(BlobCounters counters)
    {
        if (counters.Passes == _passesSeen)
        {
            return;
        }
        if (counters.Missing == 0 && counters.Repaired != _repairsLogged)
        {
            _logger.HasAllChunks(counters.Repaired);
        }
        (_passesSeen, _repairsLogged) = (counters.Passes, counters.Missing == 0 ? counters.Repaired : null);
    }
}
