using Microsoft.Extensions.Logging;
using Synod.Blobs;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Node;
using Synod.Node.Logging;
using Synod.Node.Stores;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Keys;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Simulation.Disk;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes;

/// <summary>
/// One run of <c>synod serve</c>: the life of a node, as the product has it. It reads the log, as an operator would.
/// </summary>
internal sealed class NodeProcess : ILoggerFactory
{
    private static readonly TimeSpan RestartAfter = TimeSpan.FromMilliseconds(500);

    private readonly TimedProcess _process;
    private readonly TaskCompletionSource _ended = new();
    private readonly Dictionary<string, int> _logged = [];
    private bool _isExiting;
    private bool _isStopping;

    public NodeProcess(NodeMachine machine)
    {
        _process = new TimedProcess(machine);
        Network = new NodeNetwork(_process);
        _process.Start(RunAsync);
    }

    public NodeMachine Machine => _process.Host;

    public NodeWorld World => Machine.World;

    public NodeNetwork Network { get; }

    /// <summary>It is set when the process begins to serve.</summary>
    public NodeLife Life { get; private set; } = null!;

    /// <summary>Null in a world without <see cref="NodeWorld.CreateHost"/>.</summary>
    public IProcessHost? Host { get; private set; }

    public KeysStore Keys => Life.Keys;

    public DirectoryRecord Record => Life.Context.Directory.Record;

    /// <summary>Whether clients can connect.</summary>
    public bool IsServing { get; private set; }

    /// <summary>Why the node has stopped, or null. Its process goes on for a while, as an application does.</summary>
    public string? Fault => Life.Faulted.IsCompleted ? Life.Faulted.Result : null;

    public Task Ended => _ended.Task;

    public NodeState State => Life.Health.State;

    /// <summary>As a gauge shows it: reading causes the proofs, and a later read has them.</summary>
    public int FailuresTolerated => Life.Health.Refreshed().State.FailuresTolerated;

    /// <summary>The disks that the status would let the content lose now, if all members had their proofs.</summary>
    public int? DisksToleratedMax =>
        Find(StoreName.Objects)?.Blobs?.Placement.View?.FailuresToleratedAt(Life.Context.Machine.Now);

    public StoreAt? Find(StoreName name) => Life.Stores.Find(name) is { } store ? new StoreAt(this, store) : null;

    /// <summary>How often the node has logged a message of <see cref="NodeLog"/> or another such class.</summary>
    public int CountOf(string message) => _logged.GetValueOrDefault(message);

    /// <summary>Calls the node as its host would. The result is null if the process ends first.</summary>
    public Task<T?> CallAsync<T>(Func<NodeLife, Task<T?>> call)
        where T : class
    {
        var end = new TaskCompletionSource<T?>();
        _process.Start(async () => end.SetResult(await call(Life)));
        return NodeClients.AwaitAsync(this, end.Task);
    }

    /// <inheritdoc cref="SimulatedProcess.SetWallClock"/>
    public void SetWallClock() => _process.SetWallClock();

    /// <summary>Lets other members take the votes, while the node serves.</summary>
    public void TransferVotes() => _process.Run(() => _ = Life.TransferVotesAsync());

    /// <summary>Stops as after SIGTERM.</summary>
    public void Terminate()
    {
        if (!_isStopping)
        {
            _isStopping = true;
            _process.Start(async () =>
            {
                if (IsServing)
                {
                    await Life.LeaveAsync();
                    IsServing = false;
                    await (Host?.DisposeAsync() ?? ValueTask.CompletedTask);
                    await Life.DisposeAsync();
                }
                Machine.Crash(losesPower: false, RestartAfter);
            });
        }
    }

    public void End(bool tellsOthers)
    {
        (_process.IsRunning, IsServing) = (false, false);
        Network.Listening?.End(tellsOthers);
        _ended.SetResult();
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose()
    {
    }

    /// <summary>Whether the simulator has caused an error itself.</summary>
    private static bool IsInjected(string why) => why.Contains(SimulatedDisk.FaultText, StringComparison.Ordinal);

    private void Read(string category, string message, Func<string> text)
    {
        World.ReportLogged(this, message, text);
        _logged[message] = CountOf(message) + 1;
        if (World.Scheduler.IsRead)
        {
            World.Scheduler.Say($"{Machine}: {category}: {text()}");
        }
        switch (message)
        {
            case nameof(NodeLog.LeadershipTaken):
                World.CountLeader(category);
                break;
            case nameof(NodeLog.PumpFaulted) or nameof(RegisterLog.RegistersStopped) when !IsInjected(text()):
                World.Verdicts.Add("soundness", $"{Machine}: {text()}");
                break;
            case nameof(NodeLog.GroupStopped) or nameof(RegisterLog.RegistersStopped) when !Machine.IsUnattended:
                ExitSoon(text());
                break;
            case nameof(NodeLog.DamageFound):
                Complain(text());
                break;
        }
    }

    private async Task RunAsync()
    {
        var (line, options) = (Machine.Settings, World.Options);
        Machine.Say($"starts with {string.Join(", ", line.Flags)}");
        var flags = line.Flags.Union(options.HasTree ? [NodeWorld.Tree] : []);
        var setup = new NodeSetup(
            line.ToSettings(Machine), [.. flags.Select(store => options.PlanOf(store, _process))],
            store => store == line.LacksCodeOf ? null : options.PlanOf(store, _process), _process, Network, this);
        Host = World.CreateHost?.Invoke(this, _process);
        try
        {
            Life = await NodeOpening.RunAsync(setup, default);
        }
        catch (NodeStartException refused)
        {
            Complain(refused.Message);
            Machine.Crash(losesPower: false, RestartAfter);
            return;
        }
        World.Bug.PlantIn(Life);
        World.ReportOpened(this);
        Life.Context.Limits.LogLimits(setup.Log, Keys.Options);
        await (Host?.OpenAsync(Life) ?? Task.CompletedTask);
        Life.Start();
        Host?.Start(Life);
        IsServing = true;
        ExitSoon(await Life.Faulted);
    }

    /// <summary>A store has stopped. The service manager or the operator restarts the node.</summary>
    private void ExitSoon(string why)
    {
        if (_isExiting || !_process.IsRunning)
        {
            return;
        }
        _isExiting = true;
        if (!IsInjected(why) && Life.Stores.All.Select(store => new StoreAt(this, store).Log?.FaultCause)
            .Any(cause => cause is not null && !(cause is StateStorageException && Machine.Disk.IsSuspect)))
        {
            World.Verdicts.Add("soundness", $"{Machine}: {why}");
        }
        Complain(why);
        _process.Start(async () =>
        {
            await _process.DelayAsync(TimeSpan.FromMilliseconds(Machine.Chance.Between(1000, 2500)));
            Terminate();
        });
    }

    private void Complain(string why)
    {
        if (_process.IsRunning)
        {
            Machine.Say($"stops: {why}");
            Machine.LastStop = why;
            if (!Machine.Disk.IsSuspect && Life?.MayStartAgain != true && !IsInjected(why))
            {
                World.Verdicts.Add("soundness", $"{Machine} stops without a reason: {why}");
            }
        }
    }

    private sealed class Logger(NodeProcess process, string category) : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => process._process.IsRunning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            process.Read(category, eventId.Name!, () => $"{formatter(state, exception)} {exception}");

        IDisposable? ILogger.BeginScope<TState>(TState state) => null;
    }
}

/// <summary>One store of a running node. A client uses the part that is not null.</summary>
internal sealed record StoreAt(NodeProcess Process, IHostedStore Store)
{
    public StateMachineNode? Log => (Store as KeysStore)?.Node ?? (Store as GroupSupervisor)?.Current.Node;

    public RegisterNode? Registers => (Store as RegisterHost)?.Node;

    public BlobNode? Blobs => (Store as BlobHost)?.Node;
}
