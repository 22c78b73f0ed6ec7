using Synod.Paxos;
using Synod.Simulation.Time;

namespace Synod.Simulation.Nodes;

/// <summary>The process of an actor.</summary>
internal interface IActorProcess
{
    /// <summary>Recovery is over and the process lives.</summary>
    bool IsRunning { get; }

    /// <summary>The process has no turns.</summary>
    bool IsPaused { get; }

    /// <summary>The number of its machine, from 0.</summary>
    int MachineIndex { get; }

    Scheduler Scheduler { get; }

    DriftingClock Clock { get; }

    /// <summary>How long an actor waits for its turn.</summary>
    TimeSpan TurnLatency();

    /// <summary>An actor had a turn.</summary>
    void AfterTurn(string actor);
}

/// <summary>
/// One of a node's actors as the scheduler sees it: it has a turn when it asked for one or was woken, never two at a
/// time, and always a little later than it would like. A turn may run the scheduler, so that time passes within it.
/// </summary>
internal sealed class Actor(
    IActorProcess process, string name, Func<Instant, Instant> turn, Func<TimeSpan>? latency = null)
{
    private Instant _due = Instant.Never;
    private int _ticket;
    private Action? _run;
    private bool _isLate;

    public bool IsInTurn { get; private set; }

    private TimeSpan Latency => latency is null ? process.TurnLatency() : latency();

    /// <summary>Something was posted to it.</summary>
    public void Wake()
    {
        if (process.IsRunning)
        {
            Plan(process.Scheduler.Now + Latency);
        }
    }

    private void Plan(Instant when)
    {
        if (when >= _due)
        {
            return;
        }
        if (_due == Instant.Never)
        {
            _ticket = process.Scheduler.At(when, _run ??= Run);
        }
        else
        {
            process.Scheduler.MoveEarlier(_ticket, when);
        }
        _due = when;
    }

    private void Run()
    {
        _due = Instant.Never;
        if (!process.IsRunning || process.IsPaused)
        {
            return; // Resuming wakes it.
        }
        _isLate = IsInTurn;
        if (IsInTurn)
        {
            return;
        }
        var scheduler = process.Scheduler;
        scheduler.Note(TraceKind.Turn, (ulong)process.MachineIndex, name[0]);
        IsInTurn = true;
        var next = turn(process.Clock.Read(scheduler.Now));
        IsInTurn = false;
        process.AfterTurn(name);
        if (_isLate)
        {
            Wake();
        }
        if (process.IsRunning && next != Instant.Never)
        {
            var truth = process.Clock.WhenShows(next);
            var least = scheduler.Now + Latency;
            Plan(truth > least ? truth : least);
        }
    }
}
