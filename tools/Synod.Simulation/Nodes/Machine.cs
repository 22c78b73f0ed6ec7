using Synod.Contracts;
using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Simulation.Nodes;

/// <summary>
/// One machine: a disk and a clock that outlive the processes, and the process that runs now, if one does.
/// </summary>
internal sealed class Machine
{
    private static readonly TimeSpan ClientPatience = TimeSpan.FromSeconds(1);

    private readonly Chance _chance;
    private readonly DiskSchedule _disks;
    private readonly int _driftPartsPerMillion;
    private Instant _clockStoodStillAt = Instant.Never;
    private int _pauses;

    public Machine(World world, int index, Chance chance)
    {
        World = world;
        Index = index;
        _chance = chance;
        Medium = NewMedium();
        _disks = new DiskSchedule(world.Scheduler, Disk, chance, index);
        var drift = world.Options.ClockDriftPartsPerMillion;
        _driftPartsPerMillion = chance.Between(-drift, drift) - (world.Options.Apis.ClocksAreSlow ? 600_000 : 0);
    }

    public World World { get; }

    /// <summary>From 0; the node's number is one more.</summary>
    public int Index { get; }

    public NodeId Id => new((uint)Index + 1);

    public string Name => field ??= $"n{Index + 1}";

    public string PeerUrl => $"sim://{Name}";

    public bool IsFounder => Index < World.Options.Nodes - World.Options.Spares;

    /// <summary>Whether the cluster has added this machine, and has not removed it.</summary>
    public bool IsMember => (World.Host ?? World).Members is { } list ? list.Find(Id) is not null : IsFounder;

    public SimulatedMedium Medium { get; private set; }

    public DiskConditions Disk { get; } = new();

    /// <summary>The process that runs or recovers now, or null.</summary>
    public Life? Life { get; private set; }

    /// <summary>How many processes were started.</summary>
    public ulong Lives { get; private set; }

    /// <summary>Whether an earlier process has completed its recovery on the present disk.</summary>
    public bool HasRun { get; private set; }

    /// <summary>The process has no turns.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>It has been paused for so long that clients go elsewhere.</summary>
    public bool IsUnresponsive { get; private set; }

    /// <summary>Its disk was taken away: it must not vote before it has a new incarnation.</summary>
    public bool WasWiped { get; private set; }

    /// <summary>Something old on its disk has changed by itself: it may find that, and then refuse to start.</summary>
    public bool HasRotten { get; private set; }

    /// <summary>Why the last start was refused, or null.</summary>
    public string? Refusal { get; private set; }

    public Scheduler Scheduler => World.Scheduler;

    public Instant Now => World.Scheduler.Now;

    /// <summary>A process runs, is not paused and has no fault.</summary>
    public bool IsWell => Life is { IsRunning: true } && !IsPaused && Life.Node!.Fault is null;

    /// <summary>Told of every request to the disk as it comes, for crashes at every one of them.</summary>
    public Action<DiskRequest>? OnDiskRequest { get; set; }

    /// <summary>The same machine in the world that hosts this group, or null.</summary>
    public Machine? Host => World.Host?.Machines[Index];

    /// <summary>The second group in the processes of this machine, or null.</summary>
    public Machine? Guest => World.Guest?.Machines[Index];

    /// <summary>Starts a process; of a second group, only the group.</summary>
    public void Boot()
    {
        if (Life is not null || Host is { Life: null } || !IsMember)
        {
            return;
        }
        Lives++;
        Say($"boots, life {Lives}");
        Refusal = null;
        IsPaused = false;
        Guard(() =>
        {
            Life = new Life(this, Lives);
            Life.Begin();
        });
        Guest?.Boot();
    }

    /// <summary>The power fails: what was not synced is lost, and the peers get no signal.</summary>
    public void LosePower()
    {
        Guest?.LosePower();
        Say("loses power");
        World.Judges.DiskChanges(this);
        EndLife(tellsOthers: false);
        Medium.LosePower();
        World.Options.AfterPowerLoss?.Invoke(this);
    }

    /// <summary>kill -9: the page cache stays, connections are reset.</summary>
    public void Kill()
    {
        Guest?.Kill();
        Say("is killed");
        World.Judges.Killed(Life);
        EndLife(tellsOthers: true);
        Medium.KillProcess();
    }

    /// <summary>SIGSTOP: no turns; frames, completions and requests pile up.</summary>
    /// <param name="withClock">The whole machine is suspended, and its clock does not count the time.</param>
    public void Pause(bool withClock = false)
    {
        Guest?.Pause(withClock);
        if (Life is { IsRunning: true } && !IsPaused)
        {
            Say(withClock ? "is suspended with its clock" : "is paused");
            IsPaused = true;
            _clockStoodStillAt = withClock ? Now : Instant.Never;
            var pause = ++_pauses;
            Scheduler.After(ClientPatience, () => GiveUp(pause));
        }
    }

    /// <summary>SIGCONT.</summary>
    public void Resume()
    {
        Guest?.Resume();
        if (IsPaused)
        {
            Say("goes on");
            IsPaused = false;
            IsUnresponsive = false;
            if (_clockStoodStillAt != Instant.Never && Life is { } life)
            {
                life.Clock.Leap(life.Clock.Read(_clockStoodStillAt) - life.Clock.Read(Now));
            }
            Life?.WakeAll();
        }
    }

    /// <summary>An empty disk takes the place of the old one. The machine must be down.</summary>
    public void Wipe()
    {
        Check.That(Life is null);
        Say("has its disk wiped");
        World.Judges.DiskChanges(this);
        Medium = NewMedium();
        WasWiped = true;
        HasRun = false;
        World.Judges.Wiped(this);
    }

    /// <summary>
    /// A byte changes on the disk, below the last synced position: it cannot be taken for a torn tail.
    /// </summary>
    /// <returns>False if there is nothing old.</returns>
    public bool Rot(Chance chance)
    {
        // The last segments hold what no later mark stands behind, and the one that was made for later.
        var files = Medium.Names.Where(name => name.StartsWith("journal-", StringComparison.Ordinal)).SkipLast(3)
            .Concat(Medium.Names.Where(name => name.StartsWith("snapshot-", StringComparison.Ordinal)))
            .Concat(Medium.Names.Where(name => name.StartsWith("values-0", StringComparison.Ordinal)).TakeLast(3))
            .ToList();
        if (files.Count == 0)
        {
            return false;
        }
        var file = chance.Pick(files);
        var length = Medium.Snapshot(file).Length;
        if (length == 0)
        {
            return false;
        }
        HasRotten = true;
        Say("has rot in a file");
        Medium.Rot(file, chance.Below(length), (byte)(1 << chance.Below(8)));
        return true;
    }

    /// <summary>An older state of the disk takes the place of the present one. The machine must be down.</summary>
    public void PutBack(SimulatedMedium older)
    {
        Check.That(Life is null);
        Say("has its disk put back");
        World.Judges.DiskChanges(this);
        Medium = older;
    }

    /// <summary>How long an actor waits for its turn.</summary>
    public TimeSpan TurnLatency() => _chance.OneIn(64)
        ? _chance.Between(TimeSpan.FromMicroseconds(10), World.Options.TurnLatencyMost)
        : _chance.Between(TimeSpan.FromMicroseconds(2), TimeSpan.FromMicroseconds(60));

    public DriftingClock NewClock() =>
        new(Now, _driftPartsPerMillion, _chance.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2)));

    public DataIdentity NewIdentity() => new(new UInt128(_chance.Next(), _chance.Next()));

    public ulong DrawSeed() => _chance.Next();

    /// <summary>A handle whose requests are completed by the scheduler.</summary>
    public SimulatedDisk OpenDisk(Life life) => _disks.Open(Medium, life);

    /// <summary>Runs a piece of a start; a refusal to start is noted, not thrown.</summary>
    public void Guard(Action piece)
    {
        try
        {
            piece();
        }
        catch (Exception refused) when (
            refused is JournalRefusedException
                or DirectoryRefusedException or InvariantViolatedException)
        {
            Refusal = refused.Message;
            Say($"refuses to start: {refused.Message}");
            World.RefusedToStart(this, refused.Message);
            Guest?.Kill(); // Its process has ended.
            EndLife(tellsOthers: true);
        }
    }

    private void GiveUp(int pause)
    {
        if (IsPaused && pause == _pauses)
        {
            IsUnresponsive = true;
            World.GiveUpOn(Life!);
        }
    }

    private void EndLife(bool tellsOthers)
    {
        var life = Life;
        Life = null;
        IsPaused = false;
        IsUnresponsive = false;
        if (life is not null)
        {
            HasRun |= life.IsRunning;
            life.Die(tellsOthers);
            World.Died(life);
        }
    }

    private SimulatedMedium NewMedium() => new(_chance.Fork().Next) { SyncsAreLies = World.Options.SyncsAreLies };

    private void Say(string what)
    {
        Scheduler.Note(TraceKind.Fault, (ulong)Index, (ulong)what.Length);
        if (Scheduler.IsRead)
        {
            Scheduler.Say($"n{Index + 1} {what}");
        }
    }
}
