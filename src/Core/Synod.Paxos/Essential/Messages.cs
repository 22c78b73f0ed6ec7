namespace Synod.Paxos.Essential;

/// <summary>Phase 1a, to all acceptors: asks for a promise to refuse every lower ballot (Lamport 2001, §2.2).</summary>
/// <param name="Ballot">The proposer's ballot. The answer goes to its <see cref="Ballot.Node"/>.</param>
public readonly record struct Prepare(Ballot Ballot);

/// <summary>
/// Phase 1b, to the proposer: the acceptor refuses every lower ballot from now on, and reports what it has accepted.
/// </summary>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the Prepare that this answers.</param>
/// <param name="AcceptedBallot">The highest ballot accepted so far, or <see cref="Ballot.None"/>.</param>
/// <param name="AcceptedValue">The value accepted under it; null exactly if nothing was accepted.</param>
public readonly record struct Promise(NodeId From, Ballot Ballot, Ballot AcceptedBallot, Value? AcceptedValue);

/// <summary>Phase 2a, to all acceptors: asks them to accept a value.</summary>
/// <param name="Ballot">A ballot whose phase 1 is complete.</param>
/// <param name="Value">The only value that is ever sent under this ballot.</param>
public readonly record struct Accept(Ballot Ballot, Value Value);

/// <summary>Phase 2b, to all learners: the acceptor has accepted a value.</summary>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the Accept.</param>
/// <param name="Value">The value of the Accept.</param>
public readonly record struct Accepted(NodeId From, Ballot Ballot, Value Value);
