using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Engine.Snapshots;
using Synod.Hosting;
using Synod.KeyValue;
using Synod.KeyValue.Watches;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos.Multi;
using Synod.Storage.Identity;

namespace Synod.Node.Limits;

/// <summary>
/// Derives the limits of a node from its settings and its process, and the options of its parts from both.
/// </summary>
internal sealed class NodeLimits
{
    private const int SmallSnapshotBytes = 1 << 20;

    /// <summary>With smaller queues, a node in 512 MB would refuse a few large writes at once.</summary>
    private const int QueuesDivisorMax = 3;

    /// <summary>
    /// What a further API takes outside its budgets: buffers of journals, pooled arrays, and garbage.
    /// </summary>
    private const long RuntimeBytesPerApi = 16 << 20;

    private const int RuntimeDivisor = 8;

    /// <summary>Files of values can be half unused, and a refill needs room for a snapshot beside them.</summary>
    private const int DiskDivisor = 3;

    private readonly NodeSettings _options;
    private readonly Machine _machine;
    private readonly int _openFiles;

    /// <exception cref="NodeStartException">The process may open too few files, or has too little memory.</exception>
    public NodeLimits(NodeSetup setup)
    {
        var options = _options = setup.Settings;
        (_machine, _openFiles) = (setup.Machine, setup.Machine.OpenFilesMax);
        Memory = new MemoryBudget(_machine.MemoryBytes, options.QuotaBytes);
        var needed = (long)options.RequestBytesMax * MemoryBudget.MemoryPerRequestByte;
        if (options.RequestBytesMax > MemoryBudget.RequestBytesMost && Memory.MemoryBytes < needed)
        {
            throw new NodeStartException(
                $"--max-request-bytes {options.RequestBytesMax} needs {needed >> 20} MiB of memory, and this node may "
                + $"use {Memory.MemoryBytes >> 20} MiB; lower it, or give every member more memory");
        }
        var furtherApis = options.FurtherApis;
        Queues = Memory.ShareOf(Math.Min(1 + furtherApis, QueuesDivisorMax));
        Clients = ClientLimits.Derive(
            _openFiles, Memory.MemoryBytes, options.InitialCluster.Count,
            [.. setup.Stores.Select(static store => store.Files).OfType<FileAllowance>()], out var problem)
            ?.WithCallsFor(Queues.MemoryBytes) ?? throw new NodeStartException(problem!);
        Ledger = new MemoryLedger(Memory.MemoryBytes);
        Clients.Reserve(Ledger);
        var runtime = Math.Min(furtherApis * RuntimeBytesPerApi, Memory.MemoryBytes / RuntimeDivisor);
        Ledger.Reserve(MemoryLedger.Node, "runtime", runtime, runtime);
        Quota = Ledger.ClaimData("keys", Memory.QuotaBytesMost, Memory.StoreBytesMax);
        Ledger.Reserve("keys", "queues", Queues.QueuesBytesMax, Queues.QueuesBytesMax);
    }

    public MemoryBudget Memory { get; }

    /// <summary>
    /// The budget for queues, calls and watchers. They cannot shrink later, so it is divided at once.
    /// </summary>
    public MemoryBudget Queues { get; }

    public MemoryLedger Ledger { get; }

    public MemoryShare Quota { get; }

    /// <summary>The quota of the keys in memory and in files together. The data directory must exist.</summary>
    public MemoryShare TotalQuota => field ??= _machine.Files.IsInMemory ? Quota : new(
        _options.QuotaBytes > 0 ? _options.QuotaBytes : Math.Max(
            Memory.StoreBytesMax, _machine.Files.CapacityOf(_options.DataDirectory) / DiskDivisor));

    public ClientLimits Clients { get; }

    public KeyValueOptions KeysOptions(DirectoryRecord record, IReadOnlyList<InitialMember> members) =>
        Queues.Limit(new KeyValueOptions
        {
            Self = record.Node,
            ClusterId = record.ClusterId,
            Identity = record.Identity,
            Members = members,
            Autopilot = _options.Discovery?.Autopilot,
            ProductVersion = _machine.Version,
            ClientUrls = [.. _options.AdvertiseClientUrls.Select(url => url.ToString())],
            Watches = new WatchLimits
            {
                WatchersMax = Clients.WatchersMax,
                ProgressInterval = _options.WatchProgressInterval,
            },
            Compaction = _options.Compaction,
            RefusesLongWrites = _options.RefusesLongWrites,
            RequiresUsers = _options.RequiresUsers,
            // etcd's snapshots cost almost nothing, so its operators set counts that would rewrite a large
            // store all day.
            Snapshots = _options.SnapshotCount is { } count
                ? new SnapshotOptions { EveryDecrees = count, SmallBytesMax = SmallSnapshotBytes, TriesFirst = false }
                : new SnapshotOptions { TriesFirst = false }, // The store's snapshots are tested.
            Replica = new ReplicaOptions
            {
                HeartbeatInterval = _options.HeartbeatInterval,
                ElectionTimeout = _options.ElectionTimeout,
            },
        }) with
        {
            StoreBytesMax = Memory.StoreBytesMax,
            StoreBytesGranted = () => Quota.BytesMax,
            TotalBytesMax = TotalQuota.BytesMax,
        };

    public void LogLimits(ILogger log, NodeOptions keys)
    {
        log.Limits(Clients.ConnectionsMax, Clients.OpenCallsMax, Clients.WatchersMax, _openFiles);
        log.MemoryLimits(
            Memory.MemoryBytes, Quota.BytesMax, Granted("answers") ?? Memory.AnswersBytesMax,
            Granted("events") ?? Memory.WatchBacklogsBytesMax, keys.OutstandingBytesMax, TotalQuota.BytesMax);
        log.Shares(Ledger);
        if (_options.QuotaBytes is > 0 and < long.MaxValue && _options.QuotaBytes > Quota.BytesMax)
        {
            log.QuotaLowered(_options.QuotaBytes, Quota.BytesMax);
        }

        long? Granted(string purpose) =>
            Ledger.Entries.FirstOrDefault(entry => entry.Part == "etcd" && entry.Purpose == purpose)?.Share.BytesMax;
    }
}
