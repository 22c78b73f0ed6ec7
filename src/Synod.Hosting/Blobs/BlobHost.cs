using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Hosting.Cluster;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Hosting.Blobs;

/// <summary>
/// Runs the object store of a node: registers that no other API can reach, the chunk files, and one actor.
/// </summary>
internal sealed class BlobHost : IDisposable
{
    public const uint RegistersGroup = RegisterHost.Group - 1;
    public const string RegistersName = "s3-registers";

    private const uint ChunksGroup = RegisterHost.Group - 2;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly StateMachineNode _log;
    private readonly ILogger _logger;
    private readonly PumpThread _actor;
    private RegisterHost? _registers;
    private IDataFiles? _files;
    private ChunkFiles? _chunks;
    private Meter? _meter;
    private ulong _registersCompleteAt;
    private long _passesSeen;

    /// <summary>The repairs at the last line about a complete pass; null before it, and while chunks lack.</summary>
    private long? _repairsLogged;

    public BlobHost(StateMachineNode log, ILoggerFactory loggers, Action<PumpThread, Exception> failed)
    {
        (_log, _logger) = (log, loggers.CreateLogger("Synod.Blobs"));
        _actor = new PumpThread("chunks", new MonotonicClock(), Turn, failed);
        log.Membership.ChunksCompleteAt = 0;
    }

    public BlobNode Node { get; private set; } = null!;

    public async Task OpenAsync(
        BlobOptions options, NodeDirectory directory, MemoryBudget memory, SharedLinks links, ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        var registers = new RegisterHostOptions
        {
            Function = new CompareAndSet(),
            Name = RegistersName,
            Group = RegistersGroup,
            Completed = (_, number) => Volatile.Write(ref _registersCompleteAt, number),
        };
        _registers = await RegisterHost.OpenAsync(registers, directory, _log, memory, links, loggers, cancellationToken)
            .ConfigureAwait(false);
        _files = directory.OpenBelow("chunks");
        _chunks = new ChunkFiles(_files.Path, () => _registers.Node.Bytes, _logger);
        var peers = links.Open(ChunksGroup, directory.Record.Identity, _actor.Wake);
        var seed = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        Node = new BlobNode(
            options,
            new BlobEnvironment(directory.Record.Node, _registers.Node, peers, _chunks, Members, seed, _actor.Wake)
            {
                Warn = _logger.RepairIncomplete,
                MetadataFill = () => (double)_registers.Node.Bytes / memory.ObjectMetadataBytesMax,
            });
    }

    /// <summary>The member list has changed.</summary>
    public void Wake() => _registers?.Wake();

    public void Start(object meterScope)
    {
        var counters = Node.Counters;
        _meter = new Meter(new MeterOptions("Synod.Blobs") { Scope = meterScope });
        _meter.CreateObservableCounter(
            "synod.blobs.passes", () => counters.Passes, description: "Finished passes of repair and collection.");
        _meter.CreateObservableCounter(
            "synod.blobs.chunks.repaired", () => counters.Repaired, description: "Chunks copied from other nodes.");
        _meter.CreateObservableCounter(
            "synod.blobs.chunks.collected", () => counters.Collected, description: "Unreferenced chunks deleted.");
        _meter.CreateObservableGauge(
            "synod.blobs.chunks.missing", () => counters.Missing, description: "Chunks that the last pass lacked.");
        _meter.CreateObservableGauge(
            "synod.blobs.metadata.percent", () => (long)(100 * Node.MetadataFill),
            description: "The used part of the memory for the metadata of objects.");
        _registers!.Start();
        _actor.Start();
    }

    public void Dispose()
    {
        if (!_actor.Stop(StopTimeout))
        {
            _logger.PumpDoesNotStop(_actor.Name);
        }
        _meter?.Dispose();
        _registers?.Dispose();
        _chunks?.Dispose();
        _files?.Dispose();
        _actor.Dispose();
    }

    private BlobMembers? Members() => _log.Membership.List is { } list
        ? new(list.Voters, list.PreviousVoters, Volatile.Read(ref _registersCompleteAt) >= list.Voters.Number)
        : null;

    private Instant Turn(Instant now)
    {
        var next = Node.Turn(now);
        _log.Membership.ChunksCompleteAt = Node.CompleteAt;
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
