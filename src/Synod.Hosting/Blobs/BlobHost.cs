using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting.Backup;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Stores;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Hosting.Blobs;

/// <summary>
/// Runs the object store of a node: registers that no other API can reach, the chunk files, and one actor.
/// </summary>
internal sealed class BlobHost : IHostedStore
{
    public const string RegistersName = "s3-registers";
    public const string ChunksName = "chunks";

    private const uint ChunksGroup = SharedLinks.GroupsMax - 3;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly StoreContext _context;
    private readonly RegisterHost _registers;
    private readonly ChunkCopy _copy;
    private readonly ILogger _logger;
    private readonly PumpThread _actor;
    private IDataFiles? _files;
    private ChunkFiles? _chunks;
    private Meter? _meter;
    private long _passesSeen;

    /// <summary>The repairs at the last line about a complete pass; null before it, and while chunks lack.</summary>
    private long? _repairsLogged;

    private BlobHost(RegisterHost registers, StoreContext context)
    {
        (_registers, _context, _logger) = (registers, context, context.Loggers.CreateLogger("Synod.Blobs"));
        _copy = new ChunkCopy(registers.Copy);
        _actor = new PumpThread("chunks", new MonotonicClock(), Turn, (thread, e) => context.Failed(thread.Name, e));
    }

    public BlobNode Node { get; private set; } = null!;

    public StoreStatus Status =>
        _copy.Check(_registers.Status, Node.Counters.HasCaughtUp, Node.Counters.Missing, Node.Counters.Repaired);

    private bool AwaitsChunks => _copy.AwaitsChunks(Node.Counters.HasCaughtUp);

    public static async Task<BlobHost> OpenAsync(
        BlobOptions options, StoreContext context, CancellationToken cancellationToken)
    {
        var registers = new RegisterHostOptions
        {
            Function = new CompareAndSet(),
            Name = RegistersName,
            Store = StoreName.Objects,
        };
        var opened = new BlobHost(
            await RegisterHost.OpenAsync(registers, context, cancellationToken).ConfigureAwait(false), context);
        try
        {
            opened.OpenChunks(options);
            return opened;
        }
        catch
        {
            // Otherwise the next attempt could not open the links.
            Array.ForEach([StoreName.Objects.Number, ChunksGroup], context.Links.Share().Close);
            await opened.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public void Wake() => _registers.Wake();

    public long EstimateBytes() => _registers.EstimateBytes() + LogPart.BytesBelow(_files!.Path);

    public Task<string> SaveAsync(ArchiveWriter archive) => new ObjectPart(archive).SaveAsync(Node, _registers.Node);

    /// <summary>Every request needs the metadata, so none succeeds without it.</summary>
    public void Stop() => _registers.Stop();

    public void Start()
    {
        var counters = Node.Counters;
        _meter = new Meter(new MeterOptions("Synod.Blobs") { Scope = _context.MeterScope });
        _meter.CreateObservableCounter(
            "synod.blobs.passes", () => counters.Passes, description: "Finished passes of repair and collection.");
        _meter.CreateObservableCounter(
            "synod.blobs.chunks.repaired", () => counters.Repaired, description: "Chunks copied from other nodes.");
        _meter.CreateObservableCounter(
            "synod.blobs.chunks.collected", () => counters.Collected, description: "Unreferenced chunks deleted.");
        _meter.CreateObservableGauge(
            "synod.blobs.chunks.missing", () => Math.Max(counters.Missing, AwaitsChunks ? 1 : 0),
            description: "Chunks that the last pass lacked; at least 1 until a pass has found all.");
        _meter.CreateObservableGauge(
            "synod.blobs.metadata.percent", () => (long)(100 * Node.MetadataFill),
            description: "The used part of the memory for the metadata of objects.");
        _registers.Start();
        _actor.Start();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_actor.Stop(StopTimeout))
        {
            _logger.PumpDoesNotStop(_actor.Name);
        }
        _meter?.Dispose();
        await _registers.DisposeAsync().ConfigureAwait(false);
        _chunks?.Dispose();
        _files?.Dispose();
        _actor.Dispose();
    }

    private void OpenChunks(BlobOptions options)
    {
        var (record, registers) = (_context.Directory.Record, _registers.Node);
        _files = _context.Directory.OpenBelow(ChunksName);
        _chunks = new ChunkFiles(
            _files.Path, () => registers.Bytes, _logger,
            allowsPacks: () => Node.AreMembersUpgraded && _context.Keys.Membership.RequestFormat5());
        var peers = _context.Links.Share().Open(ChunksGroup, record.Identity, _actor.Wake);
        var seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        Node = new BlobNode(options, new BlobEnvironment(
            record.Node, registers, peers, _chunks, Members, seed, _actor.Wake)
        {
            Warn = _logger.RepairIncomplete,
            MetadataFill = () => RegisterShares.FillOf(registers),
            Clock = TimeProvider.System.GetUtcNow,
            AreMembersUpgraded = () => _context.Keys.Members is [_, ..] members
                && members.All(static member => member.Level >= FeatureLevel.Transactions),
        });
    }

    private BlobMembers? Members() => _context.Keys.Membership.List is { } list
        ? new(list.Voters, list.PreviousVoters, _registers.Copy.WrittenUnder >= list.Voters.Number)
        : null;

    private Instant Turn(Instant now)
    {
        var next = Node.Turn(now);
        _copy.WrittenUnder = Node.CompleteAt;
        LogCompletePass(Node.Counters);
        return next;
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
