using Synod.Paxos.Essential;

namespace Synod.Paxos.Fast;

/// <summary>
/// The acceptor of Fast Paxos (Lamport 2006, §3.1). It votes at most once in each ballot. In a fast ballot, it votes
/// for the first value that a client proposes, once the coordinator has allowed any value.
/// </summary>
public sealed class FastAcceptor
{
    private readonly NodeId _self;

    // The fast ballot in which clients may propose. It is not on disk: an acceptor that forgets it does not vote, which
    // is safe.
    private FastBallot _open;

    /// <summary>Starts an acceptor, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="durable">What its disk holds.</param>
    public FastAcceptor(NodeId self, FastAcceptorState durable)
    {
        Check.That(durable.Promised >= durable.VotedBallot);
        Check.That(durable.VotedBallot.IsNone == !durable.VotedValue.HasValue);
        _self = self;
        State = durable;
    }

    /// <summary>The state in memory, which may be newer than the state on disk.</summary>
    public FastAcceptorState State { get; private set; }

    /// <summary>Phase 1b. Null means no answer.</summary>
    public AfterWrite<FastAcceptorState, FastPromise>? Step(in FastPrepare prepare)
    {
        Check.That(!prepare.Ballot.IsNone);
        if (prepare.Ballot < State.Promised)
        {
            return null;
        }
        State = State with { Promised = prepare.Ballot };
        return new(State, new FastPromise(_self, prepare.Ballot, State.VotedBallot, State.VotedValue));
    }

    /// <summary>Phase 2b, for the coordinator's value. Null means no vote, or none yet.</summary>
    public AfterWrite<FastAcceptorState, FastVote>? Step(in FastAccept accept)
    {
        Check.That(!accept.Ballot.IsNone);
        if (accept.Ballot < State.Promised)
        {
            return null;
        }
        if (accept.Value is { } value)
        {
            return Vote(accept.Ballot, value);
        }
        Check.That(accept.Ballot.IsFast);
        _open = accept.Ballot;
        State = State with { Promised = accept.Ballot };
        return null;
    }

    /// <summary>
    /// Phase 2b, for a client's value. It counts only in the open fast ballot, and only as the first vote there.
    /// </summary>
    public AfterWrite<FastAcceptorState, FastVote>? Step(in FastProposal proposal) =>
        _open.IsNone || _open != State.Promised ? null : Vote(_open, proposal.Value);

    private AfterWrite<FastAcceptorState, FastVote>? Vote(FastBallot ballot, Value value)
    {
        if (ballot == State.VotedBallot)
        {
            // A classic ballot has one value. In a fast ballot the first vote counts, and is sent again.
            Check.That(ballot.IsFast || State.VotedValue == value);
            return new(State, new FastVote(_self, ballot, State.VotedValue!.Value));
        }
        State = new FastAcceptorState(ballot, ballot, value);
        return new(State, new FastVote(_self, ballot, value));
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        State.Promised.Write(writer);
        State.VotedBallot.Write(writer);
        writer.Write(State.VotedValue);
        _open.Write(writer);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        State = new FastAcceptorState(
            FastBallot.Read(ref reader), FastBallot.Read(ref reader), reader.ReadOptionalValue());
        _open = FastBallot.Read(ref reader);
    }
}
