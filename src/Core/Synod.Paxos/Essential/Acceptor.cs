namespace Synod.Paxos.Essential;

/// <summary>
/// The acceptor of single-decree Paxos (Lamport 2001, §2.2). It obeys a request unless it has promised to obey only
/// higher ballots. It does not answer a request that it refuses.
/// </summary>
public sealed class Acceptor
{
    private readonly NodeId _self;

    /// <summary>Starts an acceptor, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="durable">The state on its disk; the default value for a new disk.</param>
    public Acceptor(NodeId self, AcceptorState durable)
    {
        // With a promise below the accepted ballot, the acceptor would accept what it has promised to refuse. Only a
        // faulty program can have written this.
        Check.That(durable.Promised >= durable.AcceptedBallot);
        Check.That(durable.AcceptedBallot.IsNone == !durable.AcceptedValue.HasValue);
        _self = self;
        State = durable;
    }

    /// <summary>The state in memory, which may be newer than the state on disk.</summary>
    public AcceptorState State { get; private set; }

    /// <summary>
    /// "If an acceptor receives a prepare request with number n greater than that of any prepare request to which it
    /// has already responded, then it responds with a promise not to accept any more proposals numbered less than n and
    /// with the highest-numbered proposal (if any) that it has accepted" (§2.2, phase 1b). Null means no answer.
    /// </summary>
    public AfterWrite<AcceptorState, Promise>? Step(in Prepare prepare)
    {
        if (AcceptorRule.Judge(State.Promised, answered: State.Promised, prepare.Ballot) == Verdict.Refuse)
        {
            return null;
        }
        // A repeated Prepare changes nothing. Its answer waits for the same record as the first answer.
        State = State with { Promised = prepare.Ballot };
        return new(State, new Promise(_self, prepare.Ballot, State.AcceptedBallot, State.AcceptedValue));
    }

    /// <summary>
    /// "If an acceptor receives an accept request for a proposal numbered n, it accepts the proposal unless it has
    /// already responded to a prepare request having a number greater than n" (§2.2, phase 2b). Null means no answer.
    /// </summary>
    public AfterWrite<AcceptorState, Accepted>? Step(in Accept accept)
    {
        var verdict = AcceptorRule.Judge(State.Promised, answered: State.AcceptedBallot, accept.Ballot);
        if (verdict == Verdict.Refuse)
        {
            return null;
        }
        // A ballot is bound to one value. Overwriting it with a second value could undo a choice.
        Check.That(verdict == Verdict.Take || State.AcceptedValue == accept.Value);
        // An acceptance is also a promise of its ballot.
        State = new AcceptorState(accept.Ballot, accept.Ballot, accept.Value);
        return new(State, new Accepted(_self, accept.Ballot, accept.Value));
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer) => State.Write(writer);

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader) => State = AcceptorState.Read(ref reader);
}
