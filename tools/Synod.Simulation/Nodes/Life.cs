using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Membership;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Disk;
using Synod.Simulation.Network;
using Synod.Simulation.Time;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Simulation.Nodes;

/// <summary>
/// One life of a node: a process from its start, through recovery, to its death. Recovery is pumped by the disk's
/// completions, so a crash can come at every step of it.
/// </summary>
internal sealed class Life : IActorProcess, IDiskProcess
{
    /// <summary>The most bytes that wait for a group on one lane.</summary>
    private const long LinkBytesMax = 64 << 20;

    /// <summary>One turn of the core in so many is a light one, as the server runs them on other threads.</summary>
    private const int LightTurnEvery = 8;

    private enum Stage
    {
        MakingDirectory,
        WaitingForLinks,
        OpeningJournal,
        MarkingJournal,
        Running,
        Dead,
    }

    private readonly SimulatedDisk _directoryDisk;
    private readonly SimulatedDisk _journalDisk;
    private readonly SimulatedDisk _snapshotDisk;
    private readonly DataDirectory _directory;
    private readonly Actor _core;
    private readonly Actor _journal;
    private readonly Actor _apply;
    private readonly Actor _links;
    private SimulatedDisk? _valueDisk;
    private JournalOpening? _opening;
    private long _coreTurns;
    private Stage _stage;
    private bool _hasDiedInCommand;

    public Life(Machine machine, ulong number)
    {
        Machine = machine;
        Number = number;
        Clock = machine.NewClock();
        _directoryDisk = machine.OpenDisk(this);
        _journalDisk = machine.OpenDisk(this);
        _snapshotDisk = machine.OpenDisk(this);
        _directory = new DataDirectory(_directoryDisk);
        _directory.Expect(machine.World.ClusterId, machine.Id, machine.Name);
        _core = new Actor(this, "core", CoreTurn);
        _journal = new Actor(this, "journal", now => Node!.JournalTurn(now));
        _apply = new Actor(
            this, "apply", now => Node!.ApplyTurn(now), () => machine.World.ApplyLatency?.Invoke() ?? TurnLatency());
        _links = new Actor(this, "links", now => Links!.Turn(now));
    }

    public Machine Machine { get; }

    /// <summary>Counts the lives of a machine, from 1.</summary>
    public ulong Number { get; }

    /// <summary>Names this life in verdicts.</summary>
    public string Name => field ??= $"{Machine.Name} in life {Number}";

    public DriftingClock Clock { get; }

    public DataIdentity Identity => _directory.Record!.Identity;

    public SimulatedPeers? Peers { get; private set; }

    /// <summary>Shares the links between two groups; null if there is only one.</summary>
    public SharedLinks? Links { get; private set; }

    /// <summary>The node; null before its directory is known.</summary>
    public StateMachineNode? Node { get; private set; }

    /// <summary>The key-value store on the node; null if it has another state machine.</summary>
    public KeyValueNode? KeyValue { get; private set; }

    /// <summary>What recovery found.</summary>
    public RecoveryReportSummary? Recovered { get; private set; }

    /// <summary>Recovery is over and the process lives.</summary>
    public bool IsRunning => _stage == Stage.Running;

    public bool IsDead => _stage == Stage.Dead;

    public bool IsPaused => Machine.IsPaused;

    /// <summary>Time passes within a command. Later requests wait for its end, however long it takes.</summary>
    public bool IsInCommand => _apply.IsInTurn;

    public int MachineIndex => Machine.Index;

    public Scheduler Scheduler => Machine.Scheduler;

    /// <summary>A disk fault was put into this life: the node may stop because of it.</summary>
    public bool HadDiskFault { get; set; }

    /// <summary>When the node last could not answer for a reason of its own: started, paused or busy.</summary>
    public Instant ReadySince { get; set; }

    /// <summary>What the last decree that was applied asked for.</summary>
    public CommandKind LastCommand { get; set; }

    /// <summary>The store's revision after the apply actor's last turn.</summary>
    public long RevisionBefore { get; set; }

    /// <summary>A snapshot was installed in this turn.</summary>
    public bool WasInstalled { get; set; }

    public void Begin()
    {
        if (_directory.Record is null)
        {
            var fresh = DirectoryRecord.Fresh(
                Machine.NewIdentity(), Machine.World.ClusterId, Machine.Id, Machine.Name);
            fresh = Machine.IsFounder ? fresh : fresh with { Incarnation = 0 };
            _stage = Stage.MakingDirectory;
            _directory.BeginSave(fresh);
        }
        else
        {
            OpenJournal();
        }
        Step();
    }

    public void Requested(in DiskRequest request) => Machine.OnDiskRequest?.Invoke(request);

    /// <summary>Wakes only the owner of the handle. Other wakes could hide one that the node forgets.</summary>
    public void Completed(SimulatedDisk disk)
    {
        if (_stage == Stage.Running)
        {
            (disk == _directoryDisk ? _core : disk == _valueDisk ? _apply : _journal).Wake();
        }
        else
        {
            Machine.Guard(Step);
        }
    }

    public TimeSpan TurnLatency() => Machine.TurnLatency();

    /// <summary>The process ends here, in the middle of whatever it did.</summary>
    public void Die(bool tellsOthers)
    {
        _stage = Stage.Dead;
        if (Peers is not null)
        {
            Machine.World.Network.Detach(Peers, tellsOthers);
        }
        else if (Node is not null)
        {
            Machine.Host?.Life?.Links!.Close(Node.State.Group);
        }
    }

    public void WakeAll()
    {
        ReadySince = Machine.Now;
        _core.Wake();
        _journal.Wake();
        _apply.Wake();
        if (Links is not null)
        {
            _links.Wake();
        }
    }

    /// <summary>The process has its links, which a second group needs.</summary>
    public void LinksOpened()
    {
        if (_stage == Stage.WaitingForLinks)
        {
            OpenJournal();
            Step();
        }
    }

    public void AfterTurn(string actor)
    {
        // Within a command, the state has only a part of its effects.
        if ((actor == "apply" || Node!.Fault is not null) && !IsInCommand && !_hasDiedInCommand)
        {
            Machine.World.Observed(this);
        }
    }

    /// <summary>Runs the world while a command works. If the process dies, the command ends here.</summary>
    private void Work()
    {
        if (Machine.World.WorkAfterPause?.Invoke(this) is { Ticks: > 0 } time)
        {
            Scheduler.RunUntil(Scheduler.Now + time);
            ReadySince = Scheduler.Now;
            if (_hasDiedInCommand = IsDead)
            {
                throw new OperationCanceledException("The process has died within a command.");
            }
        }
    }

    private Instant CoreTurn(Instant now) =>
        ++_coreTurns % LightTurnEvery == 0 ? Node!.LightCoreTurn(now) : Node!.CoreTurn(now);

    private void Step()
    {
        if (_stage == Stage.MakingDirectory && _directory.Turn())
        {
            StopIf(_directory.Fault);
            if (_stage != Stage.Dead)
            {
                OpenJournal();
            }
        }
        if (_stage == Stage.OpeningJournal && _opening!.Step())
        {
            if (_directory.Record!.JournalBegun)
            {
                Run();
            }
            else
            {
                _stage = Stage.MarkingJournal;
                _directory.BeginSave(_directory.Record with { JournalBegun = true });
            }
        }
        if (_stage == Stage.MarkingJournal && _directory.Turn())
        {
            StopIf(_directory.Fault);
            if (_stage != Stage.Dead)
            {
                Run();
            }
        }
    }

    private void StopIf(string? fault)
    {
        if (fault is not null)
        {
            Machine.World.StoppedInRecovery(this, fault);
        }
    }

    private void OpenJournal()
    {
        var record = _directory.Record!;
        var options = Machine.World.Options;
        if (OpenPeers(record.Identity) is not { } peers)
        {
            _stage = Stage.WaitingForLinks;
            return;
        }
        _stage = Stage.OpeningJournal;
        var journal = options.Journal with { Identity = record.Identity, MustExist = record.JournalBegun };
        var nodeOptions = Machine.World.NodeOptionsOf(Machine, record.Identity);
        var environment = new NodeEnvironment(
            _directory, journal, peers, new Observer(Machine), Machine.DrawSeed(),
            new NodeWakes(() => _core.Wake(), () => _journal.Wake(), () => _apply.Wake()) { SendAnswers = Work });
        if (options.StateMachine is { } create)
        {
            Node = new StateMachineNode(
                nodeOptions, create(this), options.Service?.Invoke(this) ?? new StateMachineService(), environment);
        }
        else
        {
            KeyValue = new KeyValueNode(nodeOptions, environment);
            Node = KeyValue.Node;
        }
        if (Machine.Host is { } host)
        {
            Node.Membership.Follow(host.Life!.Node!.Membership, nodeOptions.Group);
        }
        if (Links is not null)
        {
            Node.Membership.ListChanged += () => _links.Wake();
        }
        Machine.World.Judges.NodeBuilt(this);
        _valueDisk = options.Values is null ? null : Machine.OpenDisk(this);
        _opening = Node!.OpenJournal(_journalDisk, _snapshotDisk, Machine.Medium.Unsynced, _valueDisk);
    }

    /// <summary>The links of this group; null while the process that hosts it has none yet.</summary>
    private IPeers? OpenPeers(DataIdentity identity)
    {
        var world = Machine.World;
        if (Machine.Host is { } host)
        {
            return host.Life?.Links?.Open(1, identity, () => _core.Wake());
        }
        if (world.Guest is null)
        {
            return Peers = world.Network.Attach(Machine.Index, identity, () => _core.Wake());
        }
        Peers = world.Network.Attach(Machine.Index, identity, () => _links.Wake());
        Links = new SharedLinks(Peers, LinkBytesMax, () => _links.Wake()) { Members = () => Node?.Membership.List };
        var peers = Links.Open(0, identity, () => _core.Wake());
        Machine.Scheduler.After(TimeSpan.Zero, () => Machine.Guest!.Life?.LinksOpened());
        return peers;
    }

    private void Run()
    {
        Recovered = Node!.Start(_opening!, _journalDisk);
        _stage = Stage.Running;
        Machine.Scheduler.Note(TraceKind.Life, (ulong)Machine.Index, Number);
        if (Machine.Scheduler.IsRead)
        {
            Machine.Scheduler.Say($"n{Machine.Index + 1} runs, life {Number}: {Recovered}");
        }
        Machine.World.Judges.Started(this);
        WakeAll();
    }

    private sealed class Observer(Machine machine) : INodeObserver
    {
        public void Replica(in ReplicaEvent e)
        {
            machine.World.Judges.Heard(machine, e);
            if (e.Kind == ReplicaEventKind.LeadershipTaken)
            {
                machine.World.Load.LeadershipTaken(machine);
            }
            Say($"{e.Kind} {e.Ballot} n{e.Node}");
        }

        public void Link(NodeId peer, bool up, string? reason) =>
            Say($"link to n{peer} {(up ? "up" : "down: " + reason)}");

        public void ClusterBootstrap(string what) => Say(what);

        public void MembersChanged(MemberList list)
        {
            machine.World.Members = list.Number > (machine.World.Members?.Number ?? 0) ? list : machine.World.Members;
            Say($"members {list.Number}: {list}");
        }

        public void IdentityRefused(NodeId peer, string why)
        {
            machine.World.IdentitiesRefused++;
            Say($"refused n{peer}: {why}");
        }

        public void Space(string? alarm) => Say($"space: {alarm ?? "again"}");

        public void Damage(string what) => Say($"damage: {what}");

        public void Snapshot(in SnapshotNotice notice)
        {
            machine.World.Judges.Heard(machine, notice);
            Say($"snapshot {notice.Kind} slot {notice.Slot} bytes {notice.Bytes} n{notice.Peer} {notice.Text}");
        }

        public void RequestFailed(Exception exception) => machine.World.OnRequestFailed?.Invoke(machine, exception);

        public void Fault(string why) => Say($"FAULT {why}");

        private void Say(string what)
        {
            if (machine.Scheduler.IsRead)
            {
                machine.Scheduler.Say($"n{machine.Index + 1} {what}");
            }
        }
    }
}
