using Synod.Simulation.Blobs;
using Synod.Simulation.Clients;
using Synod.Simulation.Faults;
using Synod.Simulation.Judges;
using Synod.Simulation.Network;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Registers.Judges;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers;

/// <summary>
/// Whole nodes with registers on simulated disks, clocks and links, with competing clients, in one thread and from one
/// seed.
/// </summary>
internal sealed class RegisterWorld
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SuperviseEvery = TimeSpan.FromMilliseconds(500);

    private readonly RegisterClient[] _clients;
    private readonly WatchingClient? _watcher;

    public RegisterWorld(RegisterWorldOptions options)
    {
        Options = options;
        var chance = new Chance(options.Seed ^ 0x4E6);
        Scheduler = new Scheduler(chance.Fork());
        History = new KeyHistory(Scheduler);
        Verdicts = new Verdicts(Scheduler);
        Soundness = new RegisterSoundnessJudge(Verdicts, this);
        Faults = new RegisterFaults(this, chance.Fork());
        Network = new SimulatedNetwork(Scheduler, chance.Fork(), options.Nodes + options.Spares);
        Members = new RegisterMembers(this, chance.Fork());
        Machines = [.. Enumerable.Range(0, options.Nodes + options.Spares).Select(i => new RegisterMachine(this, i, chance.Fork()))];
        _clients = [.. Enumerable.Range(0, options.Clients).Select(i => new RegisterClient(this, i, chance.Fork()))];
        _watcher = options.HasWatcher ? new WatchingClient(this, chance.Fork()) : null;
        Scanner = options is { HasScanner: true, Clients: > 0 } ? new ScanningClient(this, chance.Fork()) : null;
        Proposals = new StoredProposals(Members);
        Durability = new RegisterDurabilityJudge(this);
    }

    public RegisterWorldOptions Options { get; }

    public Scheduler Scheduler { get; }

    public SimulatedNetwork Network { get; }

    public LateFrames LateFrames => field ??= new LateFrames(Scheduler, Network, new Chance(Options.Seed ^ 0x1A7E));

    public IReadOnlyList<RegisterMachine> Machines { get; }

    public RegisterMembers Members { get; }

    /// <summary>The object store that uses the registers, or null.</summary>
    public BlobWorld? Blobs { get; set; }

    /// <summary>The machines of the newest members.</summary>
    public IReadOnlyList<RegisterMachine> Core => [.. Machines.Where(machine => Members.Current.IsVoter(machine.Id))];

    public RegisterFaults Faults { get; }

    public KeyHistory History { get; }

    public StoredProposals Proposals { get; }

    public ScanningClient? Scanner { get; }

    /// <summary>The fault that cuts off the node of a watch, or null.</summary>
    public WatchIsolation? WatchIsolation { get; set; }

    public Verdicts Verdicts { get; }

    public RegisterSoundnessJudge Soundness { get; }

    public RegisterDurabilityJudge Durability { get; }

    /// <summary>Clients make no new requests.</summary>
    public bool ClientsRest { get; set; }

    /// <summary>Called when a process has recovered its state, before it learns the members.</summary>
    public Action<RegisterProcess>? Recovered { get; set; }

    public IReadOnlyList<string> Violations => Verdicts.All;

    /// <summary>Whether every client has its answer.</summary>
    public bool IsQuiet =>
        _watcher?.Pending is null && Array.TrueForAll(_clients, static client => client.Pending is null);

    /// <summary>Starts all nodes and clients.</summary>
    public void Start()
    {
        foreach (var machine in Core)
        {
            machine.Boot();
        }
        Members.Start();
        foreach (var client in _clients)
        {
            client.Start();
        }
        _watcher?.Start();
        Scanner?.Start();
        WatchClients();
    }

    public void Run(TimeSpan time) => Scheduler.RunUntil(Scheduler.Now + time);

    /// <summary>Runs until the condition holds, at most for this time.</summary>
    /// <returns>Whether it holds.</returns>
    public bool Until(TimeSpan most, Func<bool> holds)
    {
        var end = Scheduler.Now + most;
        while (!holds())
        {
            if (Scheduler.Now >= end)
            {
                return false;
            }
            Scheduler.RunUntil(Scheduler.Now + LookEvery);
        }
        return true;
    }

    /// <summary>Ends all faults, and starts every node again that has stopped.</summary>
    public void Heal()
    {
        Scheduler.Say("healing");
        Faults.Stop();
        LateFrames.Stop();
        WatchIsolation?.Stop();
        Members.Stop();
        Network.HealAll();
        foreach (var (_, _, conditions) in Network.All())
        {
            conditions.MakePerfect();
        }
        foreach (var machine in Machines)
        {
            machine.Disk.MakePerfect();
            machine.Medium.CapacityBytes = long.MaxValue;
            machine.StaysDown = false;
            machine.Resume();
        }
        Supervise();
    }

    /// <summary>Judges the history as a whole.</summary>
    public void Close()
    {
        Soundness.Close();
        KeyLinearizabilityJudge.Judge(Verdicts, History);
        VersionJudge.Judge(Verdicts, History);
        ScanJudge.Judge(Verdicts, History);
        KeyWatchJudge.Judge(Verdicts, History);
    }

    /// <summary>The clients of a process do not know what became of their requests, and use other nodes.</summary>
    public void GiveUpOn(RegisterProcess process)
    {
        Array.ForEach(_clients, client => client.GiveUpOn(process));
        _watcher?.GiveUpOn(process);
    }

    public string Describe() => string.Join(", ", Machines.Select(static machine =>
        $"{machine} {(machine.Process is not { } process ? $"down {machine.Refusal}"
            : !process.IsRunning ? "recovering"
            : $"{process.Node.Count} registers, {process.Node.RequestsInProgress} requests, {process.Node.Membership} {process.Node.Fault}")}"));

    private void Supervise()
    {
        foreach (var machine in Machines)
        {
            if (machine.Process is { IsRunning: true } process && process.Node.Fault is not null)
            {
                machine.Kill();
            }
            if (Members.Needs(machine))
            {
                machine.Boot();
            }
        }
        Scheduler.After(SuperviseEvery, Supervise);
    }

    private void WatchClients()
    {
        foreach (var client in _clients)
        {
            if (client.Pending is { } pending)
            {
                Soundness.StillWaiting(pending);
            }
        }
        Scheduler.After(TimeSpan.FromSeconds(1), WatchClients);
    }
}
