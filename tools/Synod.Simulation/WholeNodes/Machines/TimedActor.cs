using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>An actor of a <see cref="TimedProcess"/>. The exception of a turn ends the world.</summary>
internal sealed class TimedActor : IActor, IActorProcess
{
    private readonly TimedProcess _process;
    private readonly Func<Instant, Instant> _turn;
    private readonly Actor _actor;
    private readonly Action _run;

    /// <summary>Files of chunks take no time themselves, so their actors wait for the disk before a turn.</summary>
    private readonly bool _waitsForDisk;
    private Func<Instant, Instant> _present;
    private Instant _next;
    private bool _isStarted;
    private bool _isTurning;

    public TimedActor(TimedProcess process, string name, Func<Instant, Instant> turn)
    {
        (_process, Name, _turn, _present) = (process, name, turn, turn);
        _waitsForDisk = name.StartsWith("chunk-", StringComparison.Ordinal);
        _actor = new Actor(this, name, _ => Turn(turn));
        _run = () => _next = _present(LastTurn = process.Now);
    }

    public string Name { get; }

    public Instant LastTurn { get; private set; }

    public bool IsRunning => _isStarted && _process.IsRunning;

    public bool IsPaused => false;

    public int MachineIndex => _process.MachineIndex;

    public Scheduler Scheduler => _process.Scheduler;

    public DriftingClock Clock => _process.Clock;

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
        if (!IsRunning || _isTurning || _process.Host.Chance.OneIn(2) || Turn(turn) < due || _next <= LastTurn)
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

    public TimeSpan TurnLatency() => _waitsForDisk
        ? _process.Host.Conditions.DoneAt(Scheduler.Now, _process.Host.Chance) - Scheduler.Now
        : _process.TurnLatency();

    public void AfterTurn(string actor)
    {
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
