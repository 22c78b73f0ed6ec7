using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.Disk;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>
/// An actor of a <see cref="TimedProcess"/>. An <see cref="ActorFailedException"/> in a turn ends the actor, and any
/// other exception ends the world.
/// </summary>
internal sealed class TimedActor : IActor, IActorProcess
{
    private readonly TimedProcess _process;
    private readonly Func<Instant, Instant> _turn;
    private readonly Actor _actor;
    private readonly Action _run;
    private Func<Instant, Instant> _present;
    private Instant _next;
    private Instant _blockedUntil;
    private DiskConditions? _blockedBy;
    private bool _isStarted;
    private bool _isTurning;

    public TimedActor(TimedProcess process, string name, Func<Instant, Instant> turn, Action<IActor, Exception> failed)
    {
        (_process, Name, _turn, _present) = (process, name, turn, turn);
        WritesChunks = name.StartsWith("chunk-", StringComparison.Ordinal);
        _actor = new Actor(this, name, _ => TurnUnlessBlocked());
        _run = () =>
        {
            try
            {
                if (Fault is { Throws: true })
                {
                    throw new ActorFailedException();
                }
                _next = _present(LastTurn = process.Now);
            }
            catch (ActorFailedException failure)
            {
                _isStarted = false;
                failed(this, failure);
            }
        };
    }

    public string Name { get; }

    /// <summary>How many actors of this name the process has created before.</summary>
    public int Number { get; init; }

    public DiskConditions ChunkDisk => _process.Host.ConditionsOf(NodeDisk.ChunksDirectory);

    /// <summary>Files of chunks take no time themselves, so their actors wait for the disk before a turn.</summary>
    public bool WritesChunks { get; }

    public Instant LastTurn { get; private set; }

    public bool IsRunning => _isStarted && _process.IsRunning;

    public bool IsPaused => false;

    public int MachineIndex => _process.MachineIndex;

    public Scheduler Scheduler => _process.Scheduler;

    public DriftingClock Clock => _process.Clock;

    private ActorFault? Fault =>
        _process.Host.ActorFault is { } fault && fault.Name == Name && Number == (fault.Number ?? Number)
            ? fault
            : null;

    private bool Hangs =>
        Fault is { Hangs: true } || _blockedBy is { IsFrozen: true } || (WritesChunks && ChunkDisk.IsFrozen);

    public void Start()
    {
        _isStarted = true;
        Wake();
    }

    public void Wake() => _actor.Wake();

    public void TurnOrWake() => TurnOrWake(_turn);

    public void TurnOrWake(Func<Instant, Instant> turn)
    {
        var due = _next;
        if (!IsRunning || _isTurning || Fault is not null || Hangs || _process.Host.Chance.OneIn(2)
            || Turn(turn) < due || _next <= LastTurn)
        {
            Wake();
        }
    }

    public bool Stop(TimeSpan timeout)
    {
        if (IsRunning)
        {
            Turn(_turn);
        }
        _isStarted = false;
        return true;
    }

    public void Dispose() => Check.That(!IsRunning);

    public TimeSpan TurnLatency() => WritesChunks
        ? ChunkDisk.DoneAt(Scheduler.Now, _process.Host.Chance) - Scheduler.Now
        : _process.TurnLatency();

    public void AfterTurn(string actor)
    {
    }

    /// <summary>A turn is atomic, so the wait of a call that blocks its thread comes after the present turn.</summary>
    public void WaitForDisk(DiskConditions disk)
    {
        _blockedBy = disk;
        _blockedUntil = disk.DoneAt(Scheduler.Now, _process.Host.Chance);
    }

    private Instant TurnUnlessBlocked()
    {
        if (Hangs)
        {
            return _process.Now + DiskConditions.FrozenPoll;
        }
        _blockedBy = null;
        var from = Name == "apply" && _process.Host.AppliesFrom > _blockedUntil
            ? _process.Host.AppliesFrom
            : _blockedUntil;
        if (Scheduler.Now < from)
        {
            return Clock.Read(from);
        }
        if (Fault is { } fault)
        {
            _blockedUntil = Scheduler.Now + fault.Pause;
        }
        return Turn(_turn);
    }

    private Instant Turn(Func<Instant, Instant> turn)
    {
        Check.That(!_isTurning);
        (_isTurning, _present) = (true, turn);
        _process.Run(_run, this);
        _isTurning = false;
        return _next;
    }
}

/// <summary>Stands for an exception that the product does not expect, as from a bug or a lack of memory.</summary>
#pragma warning disable CA1064 // It never leaves the simulator.
internal sealed class ActorFailedException() : Exception($"{SimulatedDisk.FaultText} of an actor");
#pragma warning restore CA1064
