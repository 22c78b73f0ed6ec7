using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Client;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Hosting.Logging;
using Synod.Leaderless;
using Synod.Paxos;
using Synod.Typed;
using Synod.WebConsole;

namespace Synod;

/// <summary>
/// A member of a cluster inside this process: replicated keys, locks, elections and state machines. Requests need no
/// connection. The node never ends the process; if it stops because of a fault, <see cref="Problem"/> has the reason.
/// </summary>
public sealed class SynodNode : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(1);

    private readonly SynodNodeOptions _options;
    private readonly AdaptedLoggers _loggers;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<(string Name, Type Type), object> _replicated = [];
    private readonly NodeRegisters? _registers;
    private volatile NodeHost? _host;
    private volatile DiscoveredNode? _discovered;
    private Task? _stopped;

    internal SynodNode(SynodNodeOptions options, ILoggerFactory? loggers)
    {
        if (SynodClientOptions.ProblemOf(options.RequestTimeout, options.TimeToLive) is { } problem)
        {
            throw new NodeStartException(problem);
        }
        _options = options;
        _loggers = new AdaptedLoggers(loggers ?? NullLoggerFactory.Instance) { TextOf = ApplicationWording.Of };
        States = new HostedStates(this, _loggers.CreateLogger("Synod.State"));
        _registers = options.CreateRegisters?.Invoke(this);
        Console = new ApplicationConsole(this);
        Client = new SynodClient(new SynodClientOptions
        {
            Endpoints = "http://node",
            RequestTimeout = options.RequestTimeout,
            TimeToLive = options.TimeToLive,
            Connections = new InProcessConnections(_ => this),
            Explain = () => Problem,
            Clock = options.ScheduleClock,
        });
        Members = new SynodMembers(
            Client.Requests, (options.Members.Count > 0 || options.Discovers) && options.Network is null);
    }

    /// <summary>The name of this node. With discovery, it is the one under which the members list this node.</summary>
    public string Name => !_options.Discovers ? _options.Name
        : _host?.Store is { } store && store.Membership.List?.Find(store.Status.Self) is { } own ? own.Name
        : DiscoverySettings.NameOf(_options);

    /// <summary>Everything that a cluster offers, through this node.</summary>
    public SynodClient Client { get; }

    /// <summary>Reads, changes and watches keys.</summary>
    public IKeys Keys => Client.Keys;

    /// <summary>Locks between the members, and between everything that they run.</summary>
    public ILocks Locks => Client.Locks;

    /// <summary>Elects one of several processes.</summary>
    public IElections Elections => Client.Elections;

    /// <summary>Values and locks without a leader.</summary>
    /// <exception cref="InvalidOperationException"><see cref="SynodNodeOptions.AddRegisters"/> is missing.</exception>
    public IRegisters Registers => _registers ?? throw new InvalidOperationException(
        "The node has no registers. Call AddSynodMember().AddRegisters(), or AddRegisters() on its options.");

    /// <summary>Lists, adds and removes members.</summary>
    public SynodMembers Members { get; }

    /// <summary>Why this node cannot serve requests now, in one line; null if it can.</summary>
    public string? Problem
    {
        get
        {
            if (_host is not { } host)
            {
                return _stopped is not null ? $"the node {Name} is not running"
                    : _discovered is { } waiting
                        ? $"the node {Name} has no cluster: {ApplicationWording.Of(waiting.Problem)}"
                    : $"the node {Name} has not started yet: use it in a hosted service, not before Run()";
            }
            if (host.Faulted.IsCompletedSuccessfully)
            {
                return $"the node {Name} has stopped: {ApplicationWording.Of(host.Faulted.Result)}";
            }
            return host.HasLeader ? null
                : Unreachable() is { } members ? $"the cluster has no leader, and {members}"
                : "the cluster has no leader yet";
        }
    }

    /// <summary>Why a state machine of the application cannot serve requests; null if all of them can.</summary>
    internal string? StateMachineProblem => _options.StateMachines.Where(static machine => !machine.IsRemoved)
        .Select(machine => ProblemOf(machine.Name)).FirstOrDefault(static problem => problem is not null);

    internal HostedStates States { get; }

    internal ApplicationConsole Console { get; }

    internal NodeHost? Host => _host;

    internal SynodNodeOptions Options => _options;

    /// <summary>Starts a node and waits until it can serve requests.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="loggers">Where the node logs; null for nowhere.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="NodeStartException">
    /// A setting is invalid, a directory or a port is in use, or too few members are running. The message is one line.
    /// </exception>
    public static async Task<SynodNode> StartAsync(
        SynodNodeOptions options, ILoggerFactory? loggers = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var node = new SynodNode(options, loggers);
        try
        {
            await node.OpenAsync(cancellationToken).ConfigureAwait(false);
            await node.WaitUntilServingAsync(cancellationToken).ConfigureAwait(false);
            return node;
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Creates the data directory of a member of a new cluster from a backup. Call it for every fixed member with the
    /// same backup, before its first start. With discovery, call it on one instance only. The directory stays empty
    /// unless the whole backup is intact.
    /// </summary>
    /// <param name="backup">What <see cref="BackupAsync"/> has written.</param>
    /// <param name="options">The settings with which the node will start.</param>
    /// <param name="skippedRevisions">
    /// Leave it null: the first start then takes a revision from the clock, which exceeds all earlier ones. Otherwise
    /// it is the distance between the saved revision and the first new one, the same for all members.
    /// </param>
    /// <param name="without">The names of state machines or other stores that the new cluster shall not have.</param>
    /// <param name="cancellationToken">Ends the restore. The directory is empty then.</param>
    /// <exception cref="BackupException">
    /// The backup is damaged, or the directory is not empty or not writable.
    /// </exception>
    /// <exception cref="NodeStartException">A setting is invalid.</exception>
    public static async Task<BackupSummary> RestoreAsync(
        Stream backup, SynodNodeOptions options, long? skippedRevisions = null,
        IReadOnlyCollection<string>? without = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        try
        {
            var summary = await Task.Run(
                () => BackupFile.Restore(
                    backup, HostSettings.Of(options), skippedRevisions, null, without, cancellationToken),
                cancellationToken).ConfigureAwait(false);
            return summary.Warning is { } warning ? summary with { Warning = ApplicationWording.Of(warning) } : summary;
        }
        catch (BackupException e) when (ApplicationWording.Of(e.Message) != e.Message)
        {
            throw new BackupException(ApplicationWording.Of(e.Message));
        }
    }

    /// <summary>Reads a backup to its end, and checks that nothing is missing or damaged.</summary>
    /// <param name="backup">What <see cref="BackupAsync"/> has written.</param>
    /// <param name="cancellationToken">Ends the reading.</param>
    /// <exception cref="BackupException">The backup cannot be restored.</exception>
    public static Task<BackupSummary> VerifyBackupAsync(Stream backup, CancellationToken cancellationToken = default) =>
        Task.Run(() => BackupFile.Verify(backup, cancellationToken: cancellationToken), cancellationToken);

    /// <summary>
    /// Writes the keys, the registers and all state machines into one backup while the cluster serves. It has every
    /// write that was acknowledged before this call.
    /// </summary>
    /// <param name="destination">Receives the backup. It stays open.</param>
    /// <param name="cancellationToken">Ends the backup.</param>
    /// <exception cref="BackupException">The node does not become ready in time, or a store cannot be read.</exception>
    /// <exception cref="IOException">The destination has failed, or takes no data for a minute.</exception>
    public async Task<BackupSummary> BackupAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        var host = _host ?? throw new BackupException(Problem ?? $"the node {Name} is starting");
        using var patience = new CancellationTokenSource(_options.RequestTimeout);
        while (host.OwnState.Phase is not (NodePhase.Ready or NodePhase.Stopped) && !patience.IsCancellationRequested)
        {
            await Task.Delay(PollEvery, cancellationToken).ConfigureAwait(false);
        }
        return await host.BackupAsync(destination, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns a state machine that the options have registered.</summary>
    /// <typeparam name="T">The state machine.</typeparam>
    /// <param name="name">Its name.</param>
    /// <exception cref="ArgumentException">There is no such state machine, or it has another type.</exception>
    public Replicated<T> StateMachine<T>(string name)
        where T : class, IStateMachine
    {
        if (!_options.StateMachineTypes.TryGetValue(name, out var type))
        {
            throw new ArgumentException($"The node has no state machine {name}; add it to its options.", nameof(name));
        }
        // A command for another type would stop the state machine on every member, again at each start.
        return type.IsAssignableTo(typeof(T)) || type.IsAssignableFrom(typeof(T))
            ? (Replicated<T>)_replicated.GetOrAdd((name, typeof(T)), _ => new Replicated<T>(States[name]))
            : throw new ArgumentException(
                $"The state machine {name} is a {type.Name}, not a {typeof(T).Name}.", nameof(name));
    }

    /// <summary>
    /// Gives up the locks of this process, ends waiting requests, and stops the node. The other members go on if they
    /// are a majority.
    /// </summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _stopped ??= CloseAsync();
        }
        return new ValueTask(_stopped);
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Starts the node without waiting for others.</summary>
    /// <exception cref="NodeStartException">The node cannot start. The message is one line.</exception>
    internal async Task OpenAsync(CancellationToken cancellationToken)
    {
        // The start must not continue on the caller's synchronization context, because that thread may wait for it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        NodeHost host;
        try
        {
            var settings = HostSettings.Of(_options) with { Registers = _registers?.Store };
            DeploymentRules.Require(_options, Environment.CurrentDirectory);
            settings = RestoreAtStart.Run(_options, settings, _loggers.CreateLogger<SynodNode>(), cancellationToken);
            settings = Console.AddTo(States.AddTo(settings));
            if (settings.Discovery is not null)
            {
                await Discover(settings).Opened.WaitAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            host = await NodeHost.StartAsync(settings, _loggers, cancellationToken).ConfigureAwait(false);
        }
        catch (NodeStartException e) when (ApplicationWording.Of(e.Message) != e.Message)
        {
            throw new NodeStartException(ApplicationWording.Of(e.Message));
        }
        if (!TryKeep(host))
        {
            await host.StopAsync().ConfigureAwait(false);
            throw new ObjectDisposedException(typeof(SynodNode).FullName);
        }
        if (_options.Members.Count == 0 && !_options.Alone)
        {
            _loggers.CreateLogger<SynodNode>().IsAlone();
        }
    }

    /// <summary>Releases the locks in the registers. Call it while the node still reaches a majority.</summary>
    internal Task CloseRegistersAsync() => _registers?.CloseAsync() ?? Task.CompletedTask;

    /// <summary>Why a state machine cannot serve requests; null if it can.</summary>
    internal string? ProblemOf(string machine) => _host?.Group(machine) switch
    {
        { Fault: { } fault } => $"the state machine {machine} has stopped: {ApplicationWording.Of(fault)}",
        _ when Problem is { } problem => problem,
        { } group when group.Status.Leader == NodeId.None => $"the state machine {machine} has no leader: "
            + (Unreachable() ?? _host?.ConflictOf(machine)
                ?? "it may be missing or stopped on other members, see their logs"),
        _ => null,
    };

    /// <summary>Waits until the node knows a leader.</summary>
    /// <exception cref="NodeStartException">Too few members are running.</exception>
    internal async Task WaitUntilServingAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_options.StartTimeout);
        while (Problem is { } problem)
        {
            if (timeout.IsCancellationRequested || (_discovered?.HasEnded ?? _host!.Faulted.IsCompleted))
            {
                throw new NodeStartException(problem);
            }
            await Task.Delay(PollEvery, cancellationToken).ConfigureAwait(false);
        }
    }

    private DiscoveredNode Discover(NodeHostOptions settings)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_stopped is not null, this);
            return _discovered = new DiscoveredNode(settings, _loggers, host => _host = host);
        }
    }

    /// <summary>False if this node was disposed during its start. Then the disposal has not seen the host.</summary>
    private bool TryKeep(NodeHost host)
    {
        lock (_gate)
        {
            _host = _stopped is null ? host : null;
            return _stopped is null;
        }
    }

    private string? Unreachable()
    {
        if (_host is not { } host)
        {
            return null;
        }
        var self = host.Store.Status.Self;
        var missing = host.Store.Members.Where(member => member.Id != self && !host.IsConnectedTo(member.Id))
            .Select(static member => $"{member.Name} ({string.Join(", ", member.PeerUrls)})").ToList();
        return missing.Count == 0
            ? null
            : $"{string.Join(", ", missing)} cannot be reached: a majority of the "
                + "members must run, and at the first start all of them";
    }

    private async Task CloseAsync()
    {
        await CloseRegistersAsync().ConfigureAwait(false);
        await Client.DisposeAsync().ConfigureAwait(false);
        if (_discovered is { } discovered)
        {
            await discovered.DisposeAsync().ConfigureAwait(false);
        }
        if (_host is { } host)
        {
            await host.StopAsync().ConfigureAwait(false);
            _host = null;
        }
        await States.DisposeAsync().ConfigureAwait(false);
    }
}
