using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Hosting.Logging;
using Synod.Paxos;

namespace Synod.Hosting.Threads;

/// <summary>The three threads that run the actors of a node.</summary>
internal sealed class ActorThreads : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _log;
    private readonly Action<string> _faulted;
    private readonly MonotonicClock _clock;
    private readonly PumpThread _core;
    private readonly PumpThread _journal;
    private readonly PumpThread _apply;
    private StateMachineNode? _node;

    /// <summary>Creates the threads, so that they can be woken; <see cref="Start"/> starts them.</summary>
    /// <param name="clock">The time of the turns.</param>
    /// <param name="log">Where faults are logged.</param>
    /// <param name="faulted">Called with the reason when a thread fails.</param>
    /// <param name="turnsInline">See <see cref="NodeHostOptions.TurnsInline"/>.</param>
    public ActorThreads(MonotonicClock clock, ILogger log, Action<string> faulted, bool turnsInline = false)
    {
        _clock = clock;
        _log = log;
        _faulted = faulted;
        _core = new PumpThread("core", _clock, now => _node!.CoreTurn(now), Faulted);
        _journal = new PumpThread("journal", _clock, now => _node!.JournalTurn(now), Faulted);
        _apply = new PumpThread("apply", _clock, ApplyTurn, Faulted);
        Func<Instant, Instant> lightTurn = now => _node!.LightCoreTurn(now);
        TakeInput = turnsInline ? () => _core.TurnOrWake(lightTurn) : _core.Wake;
        // Requests that arrive together wake the core once.
        Wakes = new NodeWakes(_core.Wake, _journal.Wake, _apply.Wake)
        {
            Requests = new CoalescedWake(TakeInput).Request,
            JournalEvents = _core.TurnOrWake,
        };
    }

    /// <summary>Wakes the actors.</summary>
    public NodeWakes Wakes { get; }

    /// <summary>Wakes the core, or runs its turn if the load is light. The caller must hold no lock.</summary>
    public Action TakeInput { get; }

    /// <summary>Wakes the core, for example because a packet has arrived.</summary>
    public void WakeCore() => _core.Wake();

    /// <summary>The time since the core's last turn. The core has a turn at every heartbeat.</summary>
    public TimeSpan TimeSinceCoreTurn => _clock.Now - _core.LastTurn;

    /// <summary>Starts to run a node.</summary>
    public void Start(StateMachineNode node)
    {
        _node = node;
        _journal.Start();
        _apply.Start();
        _core.Start();
    }

    /// <summary>Gives each actor a last turn and ends the threads.</summary>
    /// <returns>False if a thread still runs, for example because a command takes very long.</returns>
    public bool Stop()
    {
        var haveEnded = true;
        // Stop the core first, because in its last turn it passes its requests to the apply actor.
        foreach (var pump in _node is null ? [] : new[] { _core, _apply, _journal })
        {
            if (!pump.Stop(StopTimeout))
            {
                _log.PumpDoesNotStop(pump.Name);
                haveEnded = false;
            }
        }
        return haveEnded;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _core.Dispose();
        _journal.Dispose();
        _apply.Dispose();
    }

    private Instant ApplyTurn(Instant now)
    {
        using (Burst.Begin()) // This thread can send answers at the end of the burst.
        {
            return _node!.ApplyTurn(now);
        }
    }

    private void Faulted(PumpThread pump, Exception e)
    {
        _log.PumpFaulted(e, pump.Name);
        _faulted($"the {pump.Name} thread failed: {e.Message}");
    }
}
