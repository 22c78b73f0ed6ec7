using Microsoft.Extensions.Logging;
using Synod.Node.Logging;
using Synod.Paxos;

namespace Synod.Node.Machines;

/// <summary>Runs turns, never two at a time. Several wakes between two turns cause one turn.</summary>
internal interface IActor : IDisposable
{
    string Name { get; }

    /// <summary>The start of the last turn. Any thread may read it.</summary>
    Instant LastTurn { get; }

    void Start();

    /// <summary>Causes a turn that begins after this call. Any thread may call it.</summary>
    void Wake();

    /// <summary>
    /// May run a turn on the calling thread, which saves a thread switch. Otherwise it wakes the actor. Use it only
    /// for an actor whose turns are short and never block.
    /// </summary>
    void TurnOrWake();

    /// <summary>Like <see cref="TurnOrWake()"/>, with another turn. That turn declines by returning its time.</summary>
    void TurnOrWake(Func<Instant, Instant> turn);

    /// <summary>Ends the actor after one more turn.</summary>
    /// <returns>Whether it has ended in time.</returns>
    bool Stop(TimeSpan timeout);

    /// <summary>Like the other overload, with the usual time. It logs an actor that does not end.</summary>
    bool Stop(ILogger log)
    {
        var hasEnded = Stop(TimeSpan.FromSeconds(5));
        if (!hasEnded)
        {
            log.PumpDoesNotStop(Name);
        }
        return hasEnded;
    }
}

/// <summary>What the thread of an actor does beside its turns; see docs/internals/threads.md.</summary>
internal enum ActorRole
{
    Plain,

    /// <summary>It sends the answers of a turn together, at its end.</summary>
    SendsAnswers,

    /// <summary>It reads the sockets of its clients between the turns.</summary>
    ReadsClients,
}
