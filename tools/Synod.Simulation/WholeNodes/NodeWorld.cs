using Synod.Blobs;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Registers;
using Synod.Simulation.Judges;
using Synod.Simulation.Network;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.ZooKeeper;

namespace Synod.Simulation.WholeNodes;

/// <summary>
/// Each machine runs a whole node: keys, a further group, registers and the object store on shared links. Clients use
/// all stores while an operator makes mistakes.
/// </summary>
internal sealed class NodeWorld : IActorProcess
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<string, int> _leaders = [];
    private readonly Dictionary<string, int> _logged = [];

    public NodeWorld(ulong seed, NodeBug bug = NodeBug.None, bool hasPlatform = false, NodeWorldOptions? options = null)
    {
        var chance = new Chance(seed ^ 0x40DE);
        (Bug, Options) = (bug, options ?? new NodeWorldOptions(seed, chance.Fork()));
        Scheduler = new Scheduler(chance.Fork());
        (Verdicts, Clock) = (new Verdicts(Scheduler), new DriftingClock(default, 0, TimeSpan.Zero));
        Routines = new Routines(this);
        Network = new SimulatedNetwork(Scheduler, chance.Fork(), Options.Machines) { Admits = Admits };
        Machines = [.. Enumerable.Range(0, Options.Machines).Select(i => new NodeMachine(this, i, chance.Fork()))];
        Clients = new NodeClients(this, chance.Fork());
        Operator = new CarelessOperator(this, chance.Fork(), seed);
        Platform = hasPlatform ? new Platform(this, chance.Fork()) : null;
    }

    /// <summary>A process has opened its stores, and starts them next.</summary>
    public event Action<NodeProcess>? Opened;

    /// <summary>A process has logged a line.</summary>
    public event Action<NodeProcess, string>? Logged;

    /// <summary>
    /// A restore or a recovery follows, which keeps what clients had seen before the instant. The flag says whether it
    /// is a recovery.
    /// </summary>
    public event Action<Instant, bool>? ClusterLost;

    public static StoreName Group { get; } = new(1, "group", HasLog: true);

    public static StoreName Tree { get; } = new(60, TreeState.Name, HasLog: true);

    /// <summary>The stores beside the keys, in the order in which a node opens them.</summary>
    public static IReadOnlyList<StoreName> OtherStores { get; } = [Group, StoreName.Registers, StoreName.Objects];

    public NodeBug Bug { get; }

    public NodeWorldOptions Options { get; }

    /// <summary>Whether the power fails during each stall of a disk. Other crashes rarely interrupt a write.</summary>
    public bool TearsWrites { get; init; }

    public Scheduler Scheduler { get; }

    public DriftingClock Clock { get; }

    /// <summary>Runs the clients and the operator.</summary>
    public Routines Routines { get; }

    public SimulatedNetwork Network { get; }

    public IReadOnlyList<NodeMachine> Machines { get; }

    /// <summary>The number that each data directory shows in a handshake.</summary>
    public Dictionary<DataIdentity, NodeId> MemberOf { get; } = [];

    /// <summary>The stores beside the keys that the operator has switched on.</summary>
    public List<StoreName> Stores { get; } = [];

    public NodeClients Clients { get; }

    public CarelessOperator Operator { get; }

    /// <summary>If it is not null, it acts instead of the operator.</summary>
    public Platform? Platform { get; }

    /// <summary>Lets a judge watch the object store of each process.</summary>
    public Func<NodeMachine, BlobEnvironment, BlobEnvironment> TuneObjects { get; set; } = static (_, given) => given;

    /// <summary>Lets a world change what the registers of each process get from their host.</summary>
    public Func<SimulatedProcess, RegisterEnvironment, RegisterEnvironment> TuneRegisters { get; set; } =
        static (_, given) => given;

    /// <summary>Gives each process further code of the product, before its node opens.</summary>
    public Func<NodeProcess, SimulatedProcess, IProcessHost>? CreateHost { get; set; }

    public string Plan => Platform?.Plan ?? Operator.Plan;

    public Verdicts Verdicts { get; }

    public IReadOnlyList<string> Violations => Verdicts.All;

    bool IActorProcess.IsRunning => true;

    bool IActorProcess.IsPaused => false;

    int IActorProcess.MachineIndex => Options.Machines;

    /// <summary>Runs until the operator is done, or until the first violation.</summary>
    /// <param name="script">Takes the place of the careless operator.</param>
    public NodeWorld Run(Func<Task>? script = null)
    {
        var isDone = false;
        Routines.Start(async () =>
        {
            try
            {
                await (script ?? (Platform is null ? Operator.RunAsync : Platform.RunAsync))();
            }
            catch (TimeoutException stuck)
            {
                Verdicts.Add("progress", $"{stuck.Message}: {Describe()}");
            }
            isDone = true;
        });
        while (!isDone && Violations.Count == 0)
        {
            Scheduler.RunUntil(Scheduler.Now + Step);
        }
        return this;
    }

    public void ReportOpened(NodeProcess process) => Opened?.Invoke(process);

    public void ReportLogged(NodeProcess process, string message, Func<string> line)
    {
        _logged[message] = TimesLogged(message) + 1;
        Logged?.Invoke(process, line());
    }

    /// <summary>How often all processes together have logged a message. Its name is that of its method.</summary>
    public int TimesLogged(string message) => _logged.GetValueOrDefault(message);

    public void ReportLoss(Instant keptBefore, bool isRecovery) => ClusterLost?.Invoke(keptBefore, isRecovery);

    /// <summary>A member has logged under this category that it leads.</summary>
    public void CountLeader(string category) => _leaders[category] = _leaders.GetValueOrDefault(category) + 1;

    /// <summary>How often a member has begun to lead a store.</summary>
    public int LeadersOf(StoreName store) =>
        _leaders.GetValueOrDefault(store == StoreName.Keys ? "Synod.Engine" : $"Synod.Group.{store}");

    public string Describe() => string.Join("; ", Machines.Where(static machine => machine.IsOn).Select(
        static machine => machine.Process is { IsServing: true } process
            ? $"{machine} is {process.State} [{process.Keys.Node.Membership.List}]"
            : $"{machine} does not serve"));

    TimeSpan IActorProcess.TurnLatency() => TimeSpan.FromMicroseconds(10);

    void IActorProcess.AfterTurn(string actor)
    {
    }

    private bool Admits(int one, int other) =>
        Connections.Admit(Machines[one].Process!.Network.Listening!, Machines[other].Process!.Network.Listening!);
}
