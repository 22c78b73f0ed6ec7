using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Registers;
using Synod.Simulation.Blobs;
using Synod.Simulation.Disk;
using Synod.Simulation.Network;
using Synod.Simulation.Nodes;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Time;
using Synod.Storage.Disks;
using Synod.Storage.Recovery;

namespace Synod.Simulation.Registers.Nodes;

/// <summary>
/// A process with registers, from its start through recovery to its end. It can end at every request to the disk.
/// </summary>
internal sealed class RegisterProcess : IActorProcess, IDiskProcess
{
    private readonly SimulatedDisk _journalDisk;
    private readonly JournalOpening _opening;
    private readonly SimulatedPeers _peers;
    private readonly Actor _core;
    private readonly Actor _journal;
    private bool _hasClockStopped;

    public RegisterProcess(RegisterMachine machine, ulong number)
    {
        (Machine, Number, Clock) = (machine, number, machine.NewClock());
        _core = new Actor(this, "core", now => Node!.Turn(now));
        _journal = new Actor(this, "journal", now => Node!.JournalTurn(now));
        _journalDisk = machine.OpenDisk(this);
        var options = machine.World.Options;
        Blobs = machine.World.Blobs is { } blobs ? new BlobProcess(blobs, this) : null;
        _peers = machine.World.Network.Attach(machine.Index, machine.Identity, Blobs is null ? _core.Wake : Blobs.Wake);
        var peers = Blobs?.Open(_peers, _core.Wake) ?? _peers;
        var function = options.Function ?? (Blobs is null ? new SimulatedFunction() : new CompareAndSet());
        if (options.Host is { } host)
        {
            (function, peers) = host(this, peers);
        }
        var journal = options.Journal with { Identity = machine.Identity, MustExist = machine.HasJournal };
        Node = new RegisterNode(options.Registers, function, new RegisterEnvironment(
            machine.Id, journal, peers, machine.DrawSeed(), _core.Wake, _journal.Wake)
        {
            Checkpoints = options.Checkpoints,
            IsGateOpen = () => Scheduler.Now - default(Instant) >= options.GateOpensAfter,
            AllowsTransactions = static () => true,
            HasClockStopped = () => Interlocked.Exchange(ref _hasClockStopped, false),
        });
        _opening = Node.OpenJournal(_journalDisk, machine.OpenDisk(this));
    }

    public RegisterMachine Machine { get; }

    /// <summary>Counts the processes of a machine, from 1.</summary>
    public ulong Number { get; }

    public DriftingClock Clock { get; }

    public RegisterNode Node { get; }

    public BlobProcess? Blobs { get; }

    public bool IsRunning { get; private set; }

    public bool IsDead { get; private set; }

    public bool HadDiskFault { get; set; }

    /// <summary>When the node last could not work because of its machine: it started or was paused.</summary>
    public Instant ReadySince { get; private set; }

    public bool IsPaused => Machine.IsPaused;

    public int MachineIndex => Machine.Index;

    public Scheduler Scheduler => Machine.World.Scheduler;

    public TimeSpan TurnLatency() => Machine.TurnLatency();

    public void NoteStoppedClock() => _hasClockStopped = true;

    public void AfterTurn(string actor) => Machine.World.Soundness.Look(this);

    public void Requested(in DiskRequest request) => Machine.Requested();

    public void Completed(SimulatedDisk disk) => Machine.Guard(Continue);

    /// <summary>Continues the recovery, or wakes the node.</summary>
    public void Continue()
    {
        if (IsRunning)
        {
            _core.Wake();
            _journal.Wake();
        }
        else if (!IsDead && _opening.Step())
        {
            Node.Start(_opening, _journalDisk);
            Machine.World.Durability.Started(Machine);
            Machine.World.Recovered?.Invoke(this);
            Machine.HasJournal = true;
            IsRunning = true;
            Scheduler.Note(TraceKind.Life, (ulong)Machine.Index, Number);
            Machine.World.Members.Started(this);
            WakeAll();
        }
    }

    public void WakeAll()
    {
        ReadySince = Scheduler.Now;
        Blobs?.Wake();
        _core.Wake();
        _journal.Wake();
    }

    /// <summary>The process ends, whatever it does at the moment.</summary>
    public void Die(bool tellsOthers)
    {
        (IsRunning, IsDead) = (false, true);
        Machine.World.Network.Detach(_peers, tellsOthers);
    }
}
