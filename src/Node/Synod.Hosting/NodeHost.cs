using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Hosting.Certificates;
using Synod.Hosting.Load;
using Synod.Hosting.Machines;
using Synod.Hosting.Security;
using Synod.Node;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;
using Synod.Paxos;
using Synod.Registers;
using Synod.Storage.Identity;

namespace Synod.Hosting;

/// <summary>
/// Runs one node inside this process, with its disk, sockets, threads and clock. It never ends the process and handles
/// no signals: if <see cref="Faulted"/> completes, the caller stops the node and decides what follows.
/// </summary>
internal sealed class NodeHost : IAsyncDisposable
{
    private readonly NodeLife _life;
    private readonly HostedNode _hosted;
    private readonly Lazy<Task> _stopped;
    private Task? _votesTransferred;

    // Each async method of the life begins on the thread pool, because it would keep the context of its caller.
    private NodeHost(NodeLife life, HostedNode hosted, OpenParts parts)
    {
        (_life, _hosted) = (life, hosted);
        _stopped = new Lazy<Task>(() => Task.Run(async () =>
        {
            await (_votesTransferred ?? Task.CompletedTask).ConfigureAwait(false);
            await life.LeaveAsync().ConfigureAwait(false);
            await parts.DisposeAsync().ConfigureAwait(false);
        }));
    }

    /// <summary>Completes with the reason when the node has stopped serving because of a fault.</summary>
    public Task<string> Faulted => _life.Faulted;

    /// <summary>
    /// The state of the node with all its stores. Unless the members have recently proved that they can do the work,
    /// it asks them, and waits up to 400 ms.
    /// </summary>
    public NodeState State => _hosted.State;

    /// <inheritdoc cref="HostedNode.OwnState"/>
    internal NodeState OwnState => _hosted.OwnState;

    /// <summary>Whether the node belongs to a cluster and knows its leader.</summary>
    public bool HasLeader => _hosted.Node.Status is { Serving: true } status && status.Leader != NodeId.None;

    /// <summary>The time since the node last made progress. A healthy node makes progress at every heartbeat.</summary>
    public TimeSpan TimeSinceProgress => _life.Keys.TimeSinceProgress;

    /// <summary>
    /// The node of a group that <see cref="NodeHostOptions.Groups"/> names. It executes the requests of its clients.
    /// After a <see cref="StateStorageException.IsTemporary">temporary</see> fault, the group gets a new node.
    /// </summary>
    /// <exception cref="KeyNotFoundException">There is no such group.</exception>
    public StateMachineNode Group(string name) => _hosted.Groups[name];

    /// <summary>The leaderless key-value store of the node; null if it has none.</summary>
    public IRegisterNode? Registers => RegisterStore?.Node;

    internal RegisterHost? RegisterStore => HostedApis.RegistersOf(_life);

    /// <summary>The node's view of its cluster.</summary>
    public StateMachineNode Store => _life.Keys.Node;

    /// <summary>
    /// Like <see cref="State"/>, for a probe. It gives a node that is about to become ready a moment.
    /// </summary>
    public Task<NodeState> CheckStateAsync() => _hosted.CheckStateAsync();

    /// <summary>
    /// Writes all stores into one backup while the cluster serves. It has every write that was acknowledged before this
    /// call. <see cref="BackupFile"/> verifies and restores it.
    /// </summary>
    /// <param name="destination">Receives the backup. It stays open.</param>
    /// <param name="cancellationToken">Ends the backup.</param>
    /// <exception cref="BackupException">The node is not ready, or a store cannot be read.</exception>
    /// <exception cref="IOException">The destination has failed, or takes no data for a minute.</exception>
    public Task<BackupSummary> BackupAsync(Stream destination, CancellationToken cancellationToken = default) =>
        _hosted.BackupAsync(destination, cancellationToken);

    /// <summary>With discovery: whether the node has no place in a cluster, which its next start finds.</summary>
    public bool MayStartAgain => _life.MayStartAgain;

    /// <summary>
    /// With discovery: waits until other members have this node's votes. <see cref="StopAsync"/> does it too, so call
    /// this only to limit the time.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait without an exception.</param>
    public Task TransferVotesAsync(CancellationToken cancellationToken = default) =>
        _votesTransferred ??= Task.Run(() => _life.TransferVotesAsync(cancellationToken), CancellationToken.None);

    /// <summary>Whether the connection to another member is up.</summary>
    public bool IsConnectedTo(NodeId member) => _life.Context.Links.Peers.IsUp(member, PeerLane.Control);

    /// <summary>
    /// Creates a handler that sends requests to the HTTP APIs of this node without a connection. It works until the node
    /// stops.
    /// </summary>
    /// <param name="caller">The user of requests without a token; null for none.</param>
    public HttpMessageHandler CreateInProcessHandler(Caller? caller = null) =>
        _hosted.Http.CreateInProcessHandler(caller);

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
        var parts = new OpenParts();
        try
        {
            return await Task.Run(() => StartAsync(options, loggers, parts, cancellationToken), CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await Task.Run(() => parts.DisposeAsync().AsTask(), CancellationToken.None).ConfigureAwait(false);
            // The message of each of these exceptions is one line for the operator.
            if (e is DirectoryRefusedException or PeerLinksException or StateStorageException)
            {
                throw new NodeStartException(e.Message, e);
            }
            throw;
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
    internal string? ConflictOf(string name) => new GroupNodes(_life.Stores).Find(name)?.Order.Conflict;

    private static async Task<NodeHost> StartAsync(
        NodeHostOptions options, ILoggerFactory loggers, OpenParts parts, CancellationToken cancellation)
    {
        var (machine, log) = (new LocalMachine(options.FilesInMemory), loggers.CreateLogger("Synod.Hosting"));
        var stores = options.ToStores();
        options = NodeExposure.Apply(PeerSecurity.Apply(options));
        var tls = parts.Add(new NodeTls());
        tls.Load(options.ClientTls, options.PeerTls, log);
        var settings = options.ToSettings();
        var revocations = new RevocationKeeper(tls, machine, settings.DataDirectory, log);
        var network = new LocalNetwork(settings, loggers)
        {
            Tls = tls.Peers,
            PlainLinks = PeerSecurity.PlainLinksOf(options),
            Trust = revocations.Exchange,
            Load = new NodeLoad(TimeProvider.System),
            InMemory = options.PeersInMemory,
            ZeroMq = options.ZeroMq,
            ClientUrls = options.ListenClientUrls,
            MetricsUrls = options.ListenMetricsUrls,
        };
        var setup = new NodeSetup(settings, stores, options.Standby.Find, machine, network, loggers);
        var life = parts.Add(await NodeOpening.RunAsync(setup, cancellation).ConfigureAwait(false));
        PeerSecurity.DeleteStoredKeys(machine.Files, settings.DataDirectory);
        new FounderNote(life.Context.Setup, life.Context.Directory.Record).Update();
        options = options.With(life.Context.Settings, life.Context.Setup.Stores);
        var hosted = HostedApis.Create(life, options, tls, machine.Poller, network.Load, parts);
        hosted.Authenticator.StopIfOpen = OpenClusterGuard.Create(life, options.Authentication);
        life.Context.Limits.LogLimits(log, life.Keys.Options);
        hosted.Http.NodePages[CertificatesPage.Path] =
            new CertificatesPage(life, revocations.Exchange, new("console") { Authenticator = hosted.Authenticator });
        await revocations.StartAsync(life, hosted.Authenticator, parts, cancellation).ConfigureAwait(false);
        await hosted.Http.StartAsync(cancellation).ConfigureAwait(false);
        // A directory that has a state before its cluster is founded comes from a restore, whichever tool has run it.
        if (life.Context.Directory.Record is { Active: false, MemberList.IsEmpty: true }
            && life.Keys.Node.State.AppliedUpTo != Slot.Zero)
        {
            new AuditClient(hosted.Authenticator.Audit, "node", null, "")
                .Record("restore", AuditObject.Of("directory", options.DataDirectory), AuditResult.Done);
        }
        life.Start();
        var host = new NodeHost(life, hosted, parts);
        UserUpkeep.Start(life, hosted.Authenticator, parts);
        var urls = string.Join(',', options.ListenClientUrls);
        log.Started(urls, options.ListenPeerUrl);
        return host;
    }
}
