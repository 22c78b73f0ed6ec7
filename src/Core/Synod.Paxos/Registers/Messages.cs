namespace Synod.Paxos.Registers;

/// <summary>Phase 1a, to all acceptors: asks for a promise to refuse every lower ballot.</summary>
/// <param name="Ballot">The ballot of this attempt. Each attempt has a new one.</param>
public readonly record struct Prepare(Ballot Ballot);

/// <summary>Phase 2a, to all acceptors: asks them to accept a value.</summary>
/// <param name="Ballot">A ballot whose phase 1 is complete.</param>
/// <param name="Value">The only value that is ever sent under this ballot.</param>
/// <param name="Next">
/// A higher ballot of the same proposer, for which this message also is a Prepare; or <see cref="Ballot.None"/>. With
/// it, the proposer's next change of the register needs one round trip instead of two (Rystsov 2018, §2.2.1).
/// </param>
public readonly record struct Accept(Ballot Ballot, Value Value, Ballot Next);

/// <summary>
/// Both phases in one message, when phase 1 lacks only one promise. The receiver's own promise completes phase 1. If the
/// receiver holds no newer value, phase 1 would lead to this Accept, so the receiver accepts at once.
/// </summary>
/// <remarks>It must not go to an acceptor whose promise was counted, because that one completes no quorum.</remarks>
/// <param name="Accept">The request that follows if the condition holds.</param>
/// <param name="Basis">The ballot of the value from which the new one was computed; None for an empty register.</param>
public readonly record struct ConditionalAccept(Accept Accept, Ballot Basis);

/// <summary>How an acceptor answers.</summary>
public enum ReplyKind : byte
{
    /// <summary>Phase 1b: the acceptor refuses every lower ballot, and reports what it has accepted.</summary>
    Promise = 1,

    /// <summary>Phase 2b: the acceptor has accepted the value.</summary>
    Accepted = 2,

    /// <summary>The acceptor has promised a higher ballot, or the condition of an Accept does not hold.</summary>
    Nack = 3,
}

/// <summary>The answer of an acceptor to a <see cref="Prepare"/> or an <see cref="Accept"/>.</summary>
/// <param name="Kind">The answer.</param>
/// <param name="From">The acceptor.</param>
/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Promised">In a Nack: the ballot that the acceptor has promised.</param>
/// <param name="AcceptedBallot">
/// In a Promise: the highest ballot under which the acceptor has accepted a value, or <see cref="Ballot.None"/>.
/// </param>
/// <param name="AcceptedValue">In a Promise: the value accepted under it; null exactly if there is none.</param>
public readonly record struct Reply(
    ReplyKind Kind, NodeId From, Ballot Ballot, Ballot Promised, Ballot AcceptedBallot, Value? AcceptedValue);

/// <summary>What an acceptor holds, as the answer to a question that changes nothing.</summary>
/// <param name="From">The acceptor.</param>
/// <param name="AcceptedBallot">The highest ballot accepted, or <see cref="Ballot.None"/>.</param>
/// <param name="AcceptedValue">The value accepted under it; null exactly if there is none.</param>
public readonly record struct Report(NodeId From, Ballot AcceptedBallot, Value? AcceptedValue);
