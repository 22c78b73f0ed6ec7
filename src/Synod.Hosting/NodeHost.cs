using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Log;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Hosting.Blobs;
using Synod.Hosting.Cluster;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Logging;
using Synod.Hosting.Metrics;
using Synod.Hosting.Security;
using Synod.Hosting.Threads;
using Synod.KeyValue;
using Synod.KeyValue.Watches;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Registers;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Transport;
using Synod.Transport.ZeroMq;

namespace Synod.Hosting;

/// <summary>
/// Runs one node inside this process, with its disk, sockets, threads and clock. It never ends the process and handles
/// no signals: if <see cref="Faulted"/> completes, the caller stops the node and decides what follows.
/// </summary>
public sealed class NodeHost : IAsyncDisposable
{
    private const int SmallSnapshotBytes = 1 << 20;

    private static readonly TimeSpan LinksStopTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeHostOptions _options;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _log;
    private readonly TaskCompletionSource<string> _faulted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ActorThreads _threads;
    private readonly NodeTls _tls = new();
    private readonly Lazy<Task> _stopped;
    private IDataFiles? _files;
    private HttpHost? _http;
    private PeerLinks? _peers;
    private MemberDiscovery? _discovery;
    private GroupOptions? _openingGroup;
    private RoundTripSampler? _roundTrips;
    private NodeMetrics? _metrics;
    private KeyValueNode? _node;
    private readonly List<GroupSupervisor> _groups = [];
    private readonly ConcurrentDictionary<string, StateMachineNode> _groupNodes = new();

    /// <summary>Several groups can open again at the same time.</summary>
    private readonly Lock _following = new();
    private RegisterHost? _registers;
    private BlobHost? _blobs;
    private RegisterMetrics? _registerMetrics;
    private SharedLinks? _links;
    private readonly PumpThread? _linksThread;
    private bool _isRunning;

    private NodeHost(NodeHostOptions options, ILoggerFactory loggers)
    {
        _options = options;
        _loggers = loggers;
        _stopped = new Lazy<Task>(CloseAsync);
        _log = loggers.CreateLogger("Synod.Hosting");
        _threads = new ActorThreads(new MonotonicClock(), _log, Fault, options.TurnsInline);
        if (options.Groups.Count > 0 || options.Registers is not null || options.Blobs is not null)
        {
            _linksThread = new PumpThread("links", new MonotonicClock(), now => _links!.Turn(now), LinksFailed);
        }
    }

    /// <summary>Completes with the reason when the node has stopped serving because of a fault.</summary>
    public Task<string> Faulted => _faulted.Task;

    /// <summary>Whether the node belongs to a cluster and knows its leader.</summary>
    public bool HasLeader => _node!.Status is { Serving: true } status && status.Leader != NodeId.None;

    /// <summary>The time since the node last made progress. A healthy node makes progress at every heartbeat.</summary>
    public TimeSpan TimeSinceProgress => _threads.TimeSinceCoreTurn;

    /// <summary>
    /// The node of a group that <see cref="NodeHostOptions.Groups"/> names. It executes the requests of its clients.
    /// After a <see cref="StateStorageException.IsTemporary">temporary</see> fault, the group gets a new node.
    /// </summary>
    /// <exception cref="KeyNotFoundException">There is no such group.</exception>
    public StateMachineNode Group(string name) => _groupNodes.GetValueOrDefault(name)
        ?? throw new KeyNotFoundException($"This node has no group {name}.");

    /// <summary>The leaderless key-value store of the node; null if it has none.</summary>
    public IRegisterNode? Registers => _registers?.Node;

    /// <summary>The node's view of its cluster.</summary>
    public StateMachineNode Store => _node!.Node;

    /// <summary>Whether the connection to another member is up.</summary>
    public bool IsConnectedTo(NodeId member) => _peers!.IsUp(member, PeerLane.Control);

    /// <summary>
    /// Creates a handler that sends requests to the HTTP APIs of this node without a connection. It works until the node
    /// stops.
    /// </summary>
    /// <param name="caller">The user of requests without a token; null for none.</param>
    public HttpMessageHandler CreateInProcessHandler(Caller? caller = null) => _http!.CreateInProcessHandler(caller);

    /// <summary>Starts a node. It recovers its data first, which can take long.</summary>
    /// <param name="options">The node's settings.</param>
    /// <param name="loggers">Where the node logs.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="NodeStartException">
    /// The node cannot start for a reason that its operator can remove.
    /// </exception>
    public static async Task<NodeHost> StartAsync(
        NodeHostOptions options, ILoggerFactory loggers, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(loggers);
        // Each repair replaces the directory of one group.
        for (var repairsLeft = options.Groups.Count + 1; ; repairsLeft--)
        {
            var host = new NodeHost(options, loggers);
            try
            {
                await host.StartAsync(cancellationToken).ConfigureAwait(false);
                if (host._isRunning)
                {
                    return host;
                }
                // A founder has found its former cluster. All groups open again, with the members of that cluster.
                await host.StopAsync().ConfigureAwait(false);
            }
            catch (Exception e) when (repairsLeft > 0 && options.FilesInMemory is null
                && e is DirectoryRefusedException { IsDamage: true } or JournalRefusedException { IsDamage: true })
            {
                await host.StopAsync().ConfigureAwait(false);
                await host.RepairAsync(e, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                await host.StopAsync().ConfigureAwait(false);
                // The message of each of these exceptions is one line for the operator.
                if (e is DirectoryRefusedException or JournalRefusedException or PortUnavailableException
                    or ZeroMqException)
                {
                    throw new NodeStartException(e.Message, e);
                }
                throw;
            }
        }
    }

    /// <summary>
    /// Ends client calls with a status, writes what is in memory to the journal, and closes disk and ports.
    /// Any thread may call it, and all calls return the same task.
    /// </summary>
    public Task StopAsync() => _stopped.Value;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => new(StopAsync());

    /// <summary>The last disagreement with a peer about the number of a group; null if there was none.</summary>
    internal string? ConflictOf(string name) =>
        _groups.Find(group => group.Current.Name == name)?.Current.Order.Conflict;

    private async Task RepairAsync(Exception damage, CancellationToken cancellationToken)
    {
        using var tls = new NodeTls();
        tls.Load(_options, NullLogger.Instance); // The start has logged the warnings.
        using var files = _options.OpenFiles(_options.DataDirectory);
        await new ClusterJoin(_options, new ClusterInquiry(_options, tls.Peers), _log)
            .RepairAsync(files, _openingGroup, damage, cancellationToken).ConfigureAwait(false);
    }

    private async Task OpenGroupsAsync(NodeOptions options, MemoryBudget memory, CancellationToken cancellationToken)
    {
        foreach (var group in _options.Groups)
        {
            _openingGroup = group;
            var clock = new MonotonicClock();
            Task<GroupHost> OpenAsync(CancellationToken ends) => OpenGroupAsync(group, options, memory, clock, ends);
            var first = await OpenAsync(cancellationToken).ConfigureAwait(false);
            _groups.Add(new GroupSupervisor(first, OpenAsync, GroupHost.LogOf(group, _loggers)));
        }
        _openingGroup = null;
    }

    private async Task<GroupHost> OpenGroupAsync(
        GroupOptions group, NodeOptions options, MemoryBudget memory, MonotonicClock clock,
        CancellationToken cancellationToken)
    {
        // The present voters found a group that is new to the cluster.
        var voters = Store.Membership.List?.Members.Where(static m => m.IsVoter).Select(ClusterIdentity.ToInitial);
        var opened = await GroupHost.OpenAsync(
            group, _options, options with { Members = [.. voters ?? options.Members] },
            memory.ShareOf(_options.Groups.Count), _links!, clock, _loggers, cancellationToken).ConfigureAwait(false);
        lock (_following)
        {
            opened.Node.Membership.Follow(Store.Membership, group.Number);
        }
        _groupNodes[group.Name] = opened.Node;
        return opened;
    }

    private async Task CloseAsync()
    {
        if (_isRunning)
        {
            await Task.WhenAll(_groupNodes.Values.Append(Store)
                .Select(node => LeadershipTransfer.RunAsync(node, _options.ElectionTimeout))).ConfigureAwait(false);
        }
        if (_discovery is not null)
        {
            await _discovery.DisposeAsync().ConfigureAwait(false);
        }
        if (_http is not null)
        {
            await _http.DisposeAsync().ConfigureAwait(false);
        }
        _node?.Node.Stop();
        if (_isRunning)
        {
            await NodeFiles.FlushAsync(_node!.Node).ConfigureAwait(false);
        }
        _registers?.Dispose();
        _blobs?.Dispose();
        foreach (var group in _groups)
        {
            await group.DisposeAsync().ConfigureAwait(false);
        }
        _threads.Stop();
        _linksThread?.Stop(LinksStopTimeout);
        _linksThread?.Dispose();
        if (_peers is not null)
        {
            await _peers.DisposeAsync().ConfigureAwait(false);
        }
        _tls.Dispose();
        _metrics?.Dispose();
        _registerMetrics?.Dispose();
        _roundTrips?.Dispose();
        _files?.Dispose();
        _threads.Dispose();
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        GroupOptions.Validate(_options.Groups);
        _tls.Load(_options, _log);
        var memory = new MemoryBudget(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, _options.QuotaBytes);
        var openFiles = OpenFilesLimit.Read();
        var clients = ClientLimits.Derive(_options, openFiles, memory.MemoryBytes, out var problem)
            ?? throw new NodeStartException(problem!);
        _files = _options.OpenFiles(_options.DataDirectory);
        ListenProbe.Check("clients", _options.ListenClientUrls);
        if (_options.PeersInMemory is null)
        {
            ListenProbe.Check("peers", _options.ListenPeerUrl);
        }
        ListenProbe.Check("metrics", _options.ListenMetricsUrls);
        var inquiry = new ClusterInquiry(_options, _tls.Peers);
        var directory = await new ClusterJoin(_options, inquiry, _log).OpenAsync(_files, cancellationToken)
            .ConfigureAwait(false);
        var (clusterId, self) = (directory.Record.ClusterId, directory.Record.Node);
        var list = MemberListCodec.Read(directory.Record.MemberList);
        var members = list?.Members.Select(ClusterIdentity.ToInitial).ToList() ?? ClusterIdentity.MembersOf(_options);
        var own = members.FirstOrDefault(m => m.Id == self) ?? throw new NodeStartException(MemberList.RemovedText);
        _http = new HttpHost(HttpOptions(memory, clients), _loggers);
        var options = memory.Limit(NodeOptions(clusterId, self, members, directory.Record, clients));
        var observer = new LogObserver(_loggers.CreateLogger("Synod.Engine"), members, Fault);
        _discovery = new MemberDiscovery(_options, own with { Name = _options.Name }, inquiry, _log);
        observer.MemberListChanged += _discovery.Wake;
        observer.MemberListChanged += () => _registers?.Wake();
        _peers = new PeerLinks(
            _options, options, memory, _linksThread is null ? _threads.WakeCore : _linksThread.Wake, _loggers)
        {
            Tls = _tls.Peers,
            TakeFrames = _linksThread is null ? _threads.TakeInput : _linksThread.TurnOrWake,
            AnswerInquiry = _discovery.Answer,
            Incarnation = directory.Record.Incarnation,
        };
        _peers.SetMembers(list is null ? members : _discovery.Reachable(list));
        var journal = memory.Limit(new JournalOptions
        {
            Identity = directory.Record.Identity,
            MustExist = directory.Record.JournalBegun,
        });
        _node = new KeyValueNode(
            options,
            new NodeEnvironment(
                directory.Identity, journal, OpenLinks(options, _peers.ReceiveBytesMax), observer, RandomSeed(),
                _threads.Wakes),
            observer);
        var shownId = clusterId.ToString("x", CultureInfo.InvariantCulture); // As etcd's tools print it.
        _log.Starting(_options.Name, self, shownId, _files.Path, ProductVersion.Text);
        LogLimits(memory, clients, openFiles, options);
        await NodeFiles.RecoverAsync(_node.Node, directory, _log, cancellationToken).ConfigureAwait(false);
        await OpenGroupsAsync(options, memory, cancellationToken).ConfigureAwait(false);
        if (_options.Registers is { } registers)
        {
            _registers = await RegisterHost.OpenAsync(
                registers, directory, _node.Node, memory, _links!, _loggers, cancellationToken).ConfigureAwait(false);
        }
        if (_options.Blobs is { } blobs)
        {
            _blobs = new BlobHost(_node.Node, _loggers, LinksFailed);
            observer.MemberListChanged += _blobs.Wake;
            await _blobs.OpenAsync(blobs, directory, memory, _links!, _loggers, cancellationToken).ConfigureAwait(false);
        }
        HoldChangesForStoppedStores(directory);
        _peers.Start();
        _discovery.Start(_node.Node, _peers, directory.Record.Identity, Fault);
        if (Store.State.AppliedUpTo == Slot.Zero
            && await _discovery.AwaitFormerClusterAsync(cancellationToken).ConfigureAwait(false) is { } former)
        {
            directory.Save(directory.Record with { Incarnation = 0, MemberList = MemberListCodec.Write(former) });
            return;
        }
        _roundTrips = new RoundTripSampler(_node.Node);
        _metrics = new NodeMetrics(_node, observer, _http.MeterScope);
        _metrics.AddGroups([.. _groups]);
        _registerMetrics = _registers is null ? null : new RegisterMetrics(_registers.Node, _http.MeterScope);
        var hosted = new HostedNode(_node, _http, observer, _peers, _roundTrips)
        {
            Options = _options,
            Authenticator = new Authenticator(_node, _options.Authentication, _http.Time, _log),
            Memory = memory,
            Clients = clients,
            Registers = _registers?.Node,
            Blobs = _blobs?.Node,
            Groups = _groupNodes,
        };
        _tls.Measure(_http.MeterScope, hosted.Authenticator);
        foreach (var create in _options.HttpApis)
        {
            _http.Add(create(hosted));
        }
        _http.Poller = _registers?.Poller;
        foreach (var create in _options.ConnectionApis)
        {
            _http.Add(create(hosted));
        }
        foreach (var create in _options.DedicatedHttpApis)
        {
            _http.Add(create(hosted));
        }
        await _http.StartAsync(cancellationToken).ConfigureAwait(false);
        _isRunning = true;
        _threads.Start(_node.Node);
        _groups.ForEach(static group => group.Start());
        _registers?.Start();
        _blobs?.Start(_http.MeterScope);
        _linksThread?.Start();
        var urls = string.Join(',', _options.ListenClientUrls);
        _log.Started(urls, _options.ListenPeerUrl);
    }

    /// <summary>
    /// Opens the links of group 0. If the node has other groups or registers, all of them share the connections to the
    /// peers.
    /// </summary>
    private IPeers OpenLinks(NodeOptions options, long bytesMax)
    {
        if (_linksThread is null)
        {
            return _peers!;
        }
        _links = new SharedLinks(_peers!, bytesMax, _linksThread.Wake) { PeerLacksGroup = ReportLackingPeer };
        return _links.Open(0, options.Identity, _threads.WakeCore);
    }

    /// <summary>
    /// Registers that no member runs cannot follow a change of members. If the change completed, the new members would
    /// later form a quorum without the data.
    /// </summary>
    private void HoldChangesForStoppedStores(NodeDirectory directory)
    {
        if (_registers is null && RegisterHost.HasBegun(directory, RegisterHostOptions.DefaultName))
        {
            Store.Membership.RegistersCompleteAt = 0;
            _log.StoreIsOff(RegisterHostOptions.DefaultName, "--listen-redis-urls");
        }
        if (_blobs is null && RegisterHost.HasBegun(directory, BlobHost.RegistersName))
        {
            Store.Membership.ChunksCompleteAt = 0;
            _log.StoreIsOff(BlobHost.RegistersName, "--listen-s3-urls");
        }
    }

    /// <summary>Such a peer looks healthy, so the missing copy would show only when another member fails.</summary>
    private void ReportLackingPeer(NodeId peer, uint number)
    {
        var what = _options.Groups.FirstOrDefault(g => g.Number == number) is { } group ? $"the group {group.Name}"
            : number == RegisterHost.Group ? "the registers (--listen-redis-urls)"
            : number == BlobHost.RegistersGroup ? "the object store (--listen-s3-urls)"
            : null;
        if (what is not null)
        {
            _log.PeerLacksData(Store.Membership.List?.Find(peer)?.Name ?? peer.ToString(), what);
        }
    }

    private KeyValueOptions NodeOptions(
        ulong clusterId, NodeId self, IReadOnlyList<InitialMember> members, DirectoryRecord record,
        ClientLimits clients) =>
        new()
        {
            Self = self,
            ClusterId = clusterId,
            Identity = record.Identity,
            Members = members,
            ProductVersion = ProductVersion.Text,
            ClientUrls = [.. _options.AdvertiseClientUrls.Select(url => url.ToString())],
            Watches = new WatchLimits
            {
                WatchersMax = clients.WatchersMax,
                ProgressInterval = _options.WatchProgressInterval,
            },
            Compaction = _options.Compaction,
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
        };

    private HttpHostOptions HttpOptions(MemoryBudget memory, ClientLimits clients) => new()
    {
        ListenUrls = [.. _options.ListenClientUrls.Select(url => url.ToString())],
        MetricsUrls = [.. _options.ListenMetricsUrls.Select(url => url.ToString())],
        Tls = _tls.Clients,
        ConnectionsMax = clients.ConnectionsMax,
        StreamsPerConnectionMax = _options.StreamsPerConnectionMax ?? HttpHostOptions.StreamsPerConnectionLimit,
        PingAfter = _options.ClientPingAfter,
        PingTimeout = _options.ClientPingTimeout,
        UnreadBytesMax = memory.UnreadBytesMax,
    };

    private static ulong RandomSeed() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8));

    private void LogLimits(MemoryBudget memory, ClientLimits clients, int openFiles, NodeOptions options)
    {
        _log.Limits(clients.ConnectionsMax, clients.OpenCallsMax, clients.WatchersMax, openFiles);
        _log.MemoryLimits(
            memory.MemoryBytes, memory.StoreBytesMax, memory.AnswersBytesMax, memory.WatchBacklogsBytesMax,
            options.OutstandingBytesMax);
        if (_options.QuotaBytes is > 0 and < long.MaxValue && _options.QuotaBytes > memory.StoreBytesMax)
        {
            _log.QuotaLowered(_options.QuotaBytes, memory.StoreBytesMax);
        }
    }

    private void LinksFailed(PumpThread thread, Exception e)
    {
        _log.PumpFaulted(e, thread.Name);
        Fault($"the {thread.Name} thread failed: {e.Message}");
    }

    private void Fault(string why) => _faulted.TrySetResult(why);
}
