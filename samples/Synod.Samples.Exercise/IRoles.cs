using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise;

/// <summary>
/// The four steps of basic Paxos. Each changes its <c>ref</c> argument, and returns a message or null. An acceptor's
/// state is on disk before its answer leaves. Each process has an instance of its own, whose fields a crash erases.
/// An exception is a crash. Keep nothing in static fields, because real processes share no memory.
/// </summary>
internal interface IRoles
{
    /// <summary>Phase 1a: a proposer begins, or tries again. The message goes to all acceptors.</summary>
    Prepare Begin(NodeId self, ref ProposerState state);

    /// <summary>Phase 1b: an acceptor is asked for a promise. The answer goes to the proposer that asked.</summary>
    Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare);

    /// <summary>Phase 2a: a proposer gets a promise. The message goes to all acceptors.</summary>
    Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise);

    /// <summary>Phase 2b: an acceptor is asked to accept a value. The answer goes to the learner.</summary>
    Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept);
}

/// <summary>What a proposer remembers. Only <paramref name="Ballot"/> survives a crash.</summary>
/// <param name="Ballot">Its latest ballot.</param>
/// <param name="Value">The value to propose; at first the one that its client wants.</param>
/// <param name="IsCollecting">Whether it waits for promises.</param>
/// <param name="Promises">The acceptors that have promised.</param>
/// <param name="HighestAccepted">The highest accepted ballot that a promise has reported.</param>
internal record struct ProposerState(
    Ballot Ballot, Value Value, bool IsCollecting, MemberSet Promises, Ballot HighestAccepted);
