using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Simulation.Faults;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Objects;

/// <summary>
/// A cluster with an object database, and clients of ZODB that transfer amounts between accounts. All accounts together
/// always contain nothing.
/// </summary>
internal sealed class ObjectWorld
{
    private const int ClientsMost = 8;

    private static readonly DateTime Start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan ChaosMost = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan ThinkLeast = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ClockJumpMost = TimeSpan.FromHours(2);

    /// <summary>How soon after the faults every object can be written on every node.</summary>
    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(20);

    /// <summary>How soon after that all nodes are equal, and no transaction is open.</summary>
    private static readonly TimeSpan RestWithin = TimeSpan.FromSeconds(20);

    private readonly List<ObjectClient> _clients = [];
    private readonly TimeSpan[] _clocks;
    private readonly Dictionary<SimulatedMedium, MapDisk> _disks = [];

    private ObjectWorld(ulong seed, long length, ObjectBugs bugs)
    {
        Bugs = bugs;
        Chance = new Chance(seed ^ 0x0B1EC7);
        Accounts = Chance.Between(3, 12);
        var isOnDisk = Chance.OneIn(2);
        var options = RandomWorld.OptionsOf(seed);
        var chaos = options.Chaos < ChaosMost ? options.Chaos : ChaosMost;
        World = new World(options with
        {
            StateMachine = isOnDisk ? OpenOnDisk : static _ => new ObjectDatabase(new MemoryMap()),
            Service = life => Services[life] = new ObjectService(this, life),
            Clients = 0,
            FaultyBootstrap = false,
            OutstandingMax = 1024,
            Load = new(),
            Chaos = chaos * length,
            ThinkMost = options.ThinkMost > ThinkLeast ? options.ThinkMost : ThinkLeast,
        });
        Ledger = new Ledger(World.Judges.Verdicts);
        Votes = new VoteJudge(Ledger, World.Judges.Verdicts);
        _clocks = new TimeSpan[World.Options.Nodes];
        for (var i = Math.Clamp(options.Clients, 2, ClientsMost); i > 0; i--)
        {
            _clients.Add(new ObjectClient(this, Chance.Fork()));
        }
    }

    /// <summary>Short, so that faults are often longer.</summary>
    public static TransactionLimits Limits { get; } = new()
    {
        AbandonedAfter = TimeSpan.FromSeconds(2),
        ReservedFor = TimeSpan.FromMilliseconds(500),
        VotedMax = TimeSpan.FromSeconds(2),
        RenewEvery = TimeSpan.FromMilliseconds(400),
    };

    public World World { get; }

    public ObjectBugs Bugs { get; }

    public Ledger Ledger { get; }

    public VoteJudge Votes { get; }

    public Chance Chance { get; }

    /// <summary>The number of accounts. Each is an object.</summary>
    public int Accounts { get; }

    public Dictionary<Life, ObjectService> Services { get; } = [];

    /// <summary>How many votes had conflicts.</summary>
    public int Conflicts { get; set; }

    /// <summary>How many transactions nodes have ended without a commit.</summary>
    public int Ended { get; set; }

    private ulong _lastNumber;

    /// <summary>Runs a world: faults, then repair, then the judgement.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="length">How many times as long faults happen.</param>
    /// <param name="bugs">Planted bugs.</param>
    /// <param name="prepare">What to do with the world before it begins.</param>
    public static ObjectWorld Run(ulong seed, long length = 1, ObjectBugs? bugs = null, Action<World>? prepare = null)
    {
        var world = new ObjectWorld(seed, length, bugs ?? new());
        prepare?.Invoke(world.World);
        // Clients continue within the event for which they wait. A context would move them to another thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            world.Run();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
        return world;
    }

    public ulong NextNumber() => ++_lastNumber;

    /// <summary>The time on a node as the number of a transaction.</summary>
    public ulong ClockOf(Machine machine) => TransactionTime.Of(
        Start + _clocks[machine.Index] + TimeSpan.FromTicks(World.Scheduler.Now.Nanoseconds / 100));

    /// <summary>The process of a machine, if clients can use it.</summary>
    public Life? FindLife(Machine machine) => World.Core.Contains(machine.Index)
        && machine is { IsUnresponsive: false, Life: { IsRunning: true } life } ? life : null;

    private void Run()
    {
        if (!World.Form())
        {
            World.Judges.Verdicts.Add("liveness", $"the cluster does not form: {World.Describe()}");
            return;
        }
        RandomWorld.Roughen(World, Chance);
        _clients.ForEach(static client => client.Start());
        var faults = new FaultInjector(World, Chance.Fork());
        faults.Start();
        faults.Repeat(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4), Chance.Fork(), JumpClock);
        World.Run(World.Options.Chaos);
        faults.Stop();
        World.Heal(RandomWorld.DrawCore(World, Chance));
        World.ClientsRest = true;
        Close([.. World.Core.Select(index => World.Machines[index])]);
    }

    private ObjectDatabase OpenOnDisk(Life life)
    {
        // An empty disk has no database.
        _disks.TryAdd(life.Machine.Medium, new MapDisk());
        return new ObjectDatabase(SimulatedMap.Open(_disks[life.Machine.Medium], new Chance(life.Machine.DrawSeed())));
    }

    private void JumpClock() => _clocks[Chance.Below(_clocks.Length)] = Chance.Between(-ClockJumpMost, ClockJumpMost);

    private void Close(List<Machine> core)
    {
        var last = core.ConvertAll(machine => new ObjectClient(this, Chance.Fork(), machine));
        last.ForEach(static client => client.Start());
        if (!World.Until(WriteWithin, () => last.TrueForAll(static client => client.Ended.IsCompleted)))
        {
            World.Judges.Verdicts.Add("locks", $"not all objects can be written again: {World.Describe()}");
        }
        else if (!World.Until(RestWithin, () => AreAtRest(core)))
        {
            World.Judges.Verdicts.Add("liveness", $"a client waits, or nodes are not at rest: {World.Describe()}");
        }
        else
        {
            foreach (var machine in core)
            {
                Ledger.Close(machine.Name, (ObjectDatabase)machine.Life!.Node!.State.Machine);
            }
            var first = EntriesOf(core[0]);
            foreach (var machine in core.Skip(1))
            {
                var difference = EntriesOf(machine).Except(first).Concat(first.Except(EntriesOf(machine))).ToList();
                if (difference.Count > 0)
                {
                    World.Judges.Verdicts.Add("states", $"{machine.Name} differs: {string.Join(", ", difference)}");
                }
            }
        }
        foreach (var client in _clients.Concat(last).Where(static client => client.Ended.IsFaulted))
        {
            client.Ended.GetAwaiter().GetResult(); // A mistake of the simulator.
        }
    }

    private bool AreAtRest(List<Machine> core) =>
        _clients.TrueForAll(static client => client.Ended.IsCompleted)
        && core.TrueForAll(machine => machine.IsWell && Services[machine.Life!].IsQuiet
            && machine.Life!.Node!.State.AppliedUpTo == machine.Life.Node.Status.ChosenUpTo)
        && core.Select(static machine => machine.Life!.Node!.State.AppliedUpTo).Distinct().Count() == 1;

    private static List<string> EntriesOf(Machine machine)
    {
        using var map = ((ObjectDatabase)machine.Life!.Node!.State.Machine).Freeze();
        var entries = new List<string>();
        // Each node flushes at slots of its own.
        foreach (var entry in map.Scan([]).Where(static each => !each.Key.Span.SequenceEqual("!flushed"u8)))
        {
            var (kind, key) = ((char)entry.Key.Span[0], Convert.ToHexString(entry.Key.Span[1..]));
            entries.Add($"{kind} {key} = {Convert.ToHexString(entry.Value.Span)}");
        }
        return entries;
    }
}
