using Synod.Blobs.Placement;
using Synod.Engine.Lifecycle;
using Synod.Node.Settings;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;

namespace Synod.Simulation.WholeNodes;

/// <summary>A machine with an address, a disk, and a service manager that restarts its node.</summary>
internal sealed class NodeMachine
{
    private int _starts;
    private int _changesUntilCrash;

    public NodeMachine(NodeWorld world, int index, Chance chance)
    {
        (World, Index, Chance, Url) = (world, index, chance, new NodeUrl($"m{index + 1}", 2380));
        Disk = new NodeDisk(chance);
    }

    public NodeWorld World { get; }

    public int Index { get; }

    public Chance Chance { get; }

    public NodeUrl Url { get; }

    /// <summary>Replace it only while the service is off.</summary>
    public NodeDisk Disk { get; set; }

    public DiskConditions Conditions { get; } = new();

    /// <summary>The directories that have conditions of their own. Add them before the node starts.</summary>
    public Dictionary<string, DiskConditions> Mounts { get; } = [];

    public CommandLine Settings { get; set; } = null!;

    /// <summary>The flags for its share of the chunks.</summary>
    public PlacementOptions Placement { get; set; } = new();

    /// <summary>Whether the operator wants the node to run.</summary>
    public bool IsOn { get; private set; }

    /// <summary>Whether the node keeps running after one of its stores has stopped.</summary>
    public bool IsUnattended { get; set; }

    /// <summary>Whether clients cannot reach the machine.</summary>
    public bool IsHidden { get; set; }

    /// <summary>Whether the state machine of the group finds no space for its own files.</summary>
    public bool StateLacksSpace { get; set; }

    /// <summary>Whether each change of a file of chunks fails.</summary>
    public bool FailsChunkWrites { get; set; }

    /// <summary>The apply actors have no turn before this instant, as during a command that takes long.</summary>
    public Paxos.Instant AppliesFrom { get; set; }

    /// <summary>How far the wall clock is ahead of the truth.</summary>
    public TimeSpan ClockError { get; set; }

    /// <summary>The actor that gets an exception when it next sends a frame or changes a file, or null.</summary>
    public string? FailingActor { get; set; }

    /// <summary>It lasts until it is set to null, also across restarts.</summary>
    public ActorFault? ActorFault { get; set; }

    /// <summary>Why the node has last stopped, or refused to start.</summary>
    public string? LastStop { get; set; }

    public NodeProcess? Process { get; private set; }

    /// <summary>The process that takes requests, or null. One that has stopped may be asked in any case.</summary>
    public NodeProcess? Reachable =>
        Process is { IsServing: true } process && (!IsHidden || process.Fault is not null) ? process : null;

    /// <summary>What a probe gets.</summary>
    public bool IsReady => Process is { IsServing: true } process && (World.Bug == NodeBug.ReadyWithoutVote
        ? process.Keys.Node.Status is { Serving: true, Leader.Number: not 0 }
        : process.State.Phase == NodePhase.Ready);

    public DiskConditions ConditionsOf(string directory) => Mounts.GetValueOrDefault(directory, Conditions);

    public void Start()
    {
        IsOn = true;
        Boot();
    }

    public void Stop() => Stop(losesPower: Chance.OneIn(2));

    public void Stop(bool losesPower)
    {
        IsOn = false;
        Crash(losesPower, TimeSpan.Zero);
    }

    /// <summary>Stops the node as a service manager does, and waits for its end.</summary>
    public Task TerminateAsync()
    {
        IsOn = false;
        Process?.Terminate();
        return Process?.Ended ?? Task.CompletedTask;
    }

    public void Wipe() => Disk = new NodeDisk(Chance);

    /// <summary>Ends the process. If the service is on, it starts again after the pause.</summary>
    public void Crash(bool losesPower, TimeSpan pause)
    {
        Say(losesPower ? "loses power" : "ends");
        Process?.End(tellsOthers: !losesPower);
        Process = null;
        Disk.EndProcess(losesPower);
        var start = ++_starts;
        World.Scheduler.After(pause, () =>
        {
            if (IsOn && start == _starts)
            {
                Boot();
            }
        });
    }

    /// <summary>Lets the process end before so many further changes of files are made; with 0 it does not.</summary>
    public void CrashAtFileChange(int count) => _changesUntilCrash = count;

    public void CountFileChange()
    {
        if (_changesUntilCrash > 0 && --_changesUntilCrash == 0)
        {
            Crash(losesPower: Chance.OneIn(2), TimeSpan.FromMilliseconds(100));
        }
    }

    public void Say(string what)
    {
        World.Scheduler.Note(TraceKind.Life, (ulong)Index, (ulong)what.Length);
        World.Scheduler.Say($"{this} {what}");
    }

    public void KeepThreeCopies() => Placement = Placement with { Copies = ContentCopies.Three };

    public override string ToString() => $"{Settings?.Name} on m{Index + 1}";

    private void Boot() => Process ??= new NodeProcess(this);
}
