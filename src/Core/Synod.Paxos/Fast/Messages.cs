using Synod.Paxos.Essential;

namespace Synod.Paxos.Fast;

/// <summary>Phase 1a, to all acceptors.</summary>
/// <param name="Ballot">The coordinator's ballot.</param>
public readonly record struct FastPrepare(FastBallot Ballot);

/// <summary>Phase 1b, to the coordinator.</summary>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the Prepare that this answers.</param>
/// <param name="VotedBallot">The highest ballot in which it voted, or <see cref="FastBallot.None"/>.</param>
/// <param name="VotedValue">Its vote there; null exactly if it never voted.</param>
public readonly record struct FastPromise(
    NodeId From, FastBallot Ballot, FastBallot VotedBallot, Value? VotedValue);

/// <summary>
/// Phase 2a, to all acceptors: asks them to vote for a value. In a fast ballot without a value, they vote for the first
/// value that a client proposes (the value "any" of Lamport 2006, §3.1).
/// </summary>
/// <param name="Ballot">A ballot whose phase 1 is complete.</param>
/// <param name="Value">The value; null for any.</param>
public readonly record struct FastAccept(FastBallot Ballot, Value? Value);

/// <summary>A client's value, to all acceptors and to the coordinator.</summary>
/// <param name="Value">The value.</param>
public readonly record struct FastProposal(Value Value);

/// <summary>Phase 2b, to all learners.</summary>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the vote.</param>
/// <param name="Value">The value that it votes for.</param>
public readonly record struct FastVote(NodeId From, FastBallot Ballot, Value Value);

/// <summary>The durable state of an acceptor (Lamport 2006, §3.1: rnd, vrnd, vval).</summary>
/// <param name="Promised">The acceptor refuses every lower ballot.</param>
/// <param name="VotedBallot">The highest ballot in which it voted.</param>
/// <param name="VotedValue">Its vote there; null exactly if it never voted.</param>
public readonly record struct FastAcceptorState(FastBallot Promised, FastBallot VotedBallot, Value? VotedValue)
    : IRecord<FastAcceptorState>
{
    /// <inheritdoc/>
    public bool Covers(in FastAcceptorState other) =>
        Promised >= other.Promised && VotedBallot >= other.VotedBallot;
}
