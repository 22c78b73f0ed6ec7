using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Stores.Logs;

/// <summary>The three actors of a log.</summary>
internal sealed class LogActors : IDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(3);

    private readonly ILogger _log;
    private readonly Machine _machine;
    private readonly IActor _core;
    private readonly IActor _journal;
    private readonly IActor _apply;
    private StateMachineNode? _node;

    /// <summary>Creates the actors, so that they can be woken; <see cref="Start"/> starts them.</summary>
    /// <param name="machine">Runs the turns.</param>
    /// <param name="log">Where faults are logged.</param>
    /// <param name="faulted">Called with the reason when a thread fails.</param>
    /// <param name="turnsInline">Whether a thread with a packet or a request may run the core's turn.</param>
    public LogActors(Machine machine, ILogger log, Action<string> faulted, bool turnsInline = false)
    {
        _machine = machine;
        _log = log;
        void Faulted(IActor actor, Exception e) => faulted(NodeFault.Report(log, actor.Name, e));
        _core = machine.CreateActor("core", now => _node!.CoreTurn(now), Faulted);
        _journal = machine.CreateActor("journal", now => _node!.JournalTurn(now), Faulted);
        _apply = machine.CreateActor("apply", now => _node!.ApplyTurn(now), Faulted, ActorRole.SendsAnswers);
        Func<Instant, Instant> lightTurn = now => _node!.LightCoreTurn(now);
        TakeInput = turnsInline ? () => _core.TurnOrWake(lightTurn) : _core.Wake;
        // Requests that arrive together wake the core once.
        Wakes = new NodeWakes(_core.Wake, _journal.Wake, _apply.Wake)
        {
            Requests = machine.Coalesce(TakeInput),
            JournalEvents = _core.TurnOrWake,
            SendAnswers = machine.SendAnswers,
        };
    }

    /// <summary>Wakes the actors.</summary>
    public NodeWakes Wakes { get; }

    /// <summary>Wakes the core, or runs its turn if the load is light. The caller must hold no lock.</summary>
    public Action TakeInput { get; }

    /// <summary>Wakes the core, for example because a packet has arrived.</summary>
    public void WakeCore() => _core.Wake();

    /// <summary>The time since the core's last turn. The core has a turn at every heartbeat.</summary>
    public TimeSpan TimeSinceCoreTurn => _machine.Now - _core.LastTurn;

    /// <summary>Starts to run a node.</summary>
    public void Start(StateMachineNode node)
    {
        _node = node;
        _journal.Start();
        _apply.Start();
        _core.Start();
    }

    /// <summary>
    /// Ends waiting requests, and waits until the journal has everything that clients have seen. The node then still
    /// has these writes if it restarts alone. The wait has a limit, because the other members have them too. Then each
    /// actor gets a last turn.
    /// </summary>
    /// <returns>False if a thread still runs, for example because a command takes very long.</returns>
    public async Task<bool> StopAsync()
    {
        if (_node is null)
        {
            return true;
        }
        _node.Stop();
        for (var end = _machine.Now + FlushTimeout; !_node.IsFlushed && _machine.Now < end;)
        {
            await _machine.DelayAsync(LogFiles.PollEvery);
        }
        // Stop the core first, because in its last turn it passes its requests to the apply actor.
        return _core.Stop(_log) & _apply.Stop(_log) & _journal.Stop(_log);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _core.Dispose();
        _journal.Dispose();
        _apply.Dispose();
    }
}
