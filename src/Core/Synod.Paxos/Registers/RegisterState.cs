namespace Synod.Paxos.Registers;

/// <summary>
/// One register in one acceptor (Rystsov 2018, "CASPaxos", §2.2). It is the state of basic Paxos, but the accepted
/// value is replaced again and again. An acceptor that has never heard of a register holds the default value.
/// </summary>
/// <param name="Promised">The acceptor refuses every lower ballot. Never below the accepted ballot.</param>
/// <param name="AcceptedBallot">The highest ballot accepted, or <see cref="Ballot.None"/>.</param>
/// <param name="AcceptedValue">The value accepted under it; null exactly if nothing was accepted.</param>
public readonly record struct RegisterState(Ballot Promised, Ballot AcceptedBallot, Value? AcceptedValue)
{
    /// <summary>
    /// Answers a Prepare. The answer may leave only when <paramref name="next"/>, and every earlier state, is on disk.
    /// </summary>
    /// <param name="self">The acceptor.</param>
    /// <param name="prepare">The request.</param>
    /// <param name="next">The state after the request; equal to this one if nothing changed.</param>
    public Reply Step(NodeId self, in Prepare prepare, out RegisterState next)
    {
        next = this;
        if (AcceptorRule.Judge(Promised, Promised, prepare.Ballot) == Verdict.Refuse)
        {
            return new Reply(ReplyKind.Nack, self, prepare.Ballot, Promised, Ballot.None, null);
        }
        next = this with { Promised = prepare.Ballot };
        return new Reply(ReplyKind.Promise, self, prepare.Ballot, Ballot.None, AcceptedBallot, AcceptedValue);
    }

    /// <summary>
    /// Answers an Accept. The answer may leave only when <paramref name="next"/>, and every earlier state, is on disk.
    /// </summary>
    /// <param name="self">The acceptor.</param>
    /// <param name="accept">The request.</param>
    /// <param name="next">The state after the request; equal to this one if nothing changed.</param>
    public Reply Step(NodeId self, in Accept accept, out RegisterState next)
    {
        next = this;
        if (accept.Ballot == AcceptedBallot)
        {
            // The message is a repetition. The answer is still true, even if the acceptor has since promised a higher
            // ballot.
            Check.That(AcceptedValue == accept.Value);
            return new Reply(ReplyKind.Accepted, self, accept.Ballot, Ballot.None, Ballot.None, null);
        }
        if (AcceptorRule.Judge(Promised, AcceptedBallot, accept.Ballot) == Verdict.Refuse)
        {
            return new Reply(ReplyKind.Nack, self, accept.Ballot, Promised, Ballot.None, null);
        }
        // The paper erases the promise here. This code raises it instead, because an acceptance is also a promise of
        // its ballot.
        next = new RegisterState(Ballot.Max(accept.Ballot, accept.Next), accept.Ballot, accept.Value);
        return new Reply(ReplyKind.Accepted, self, accept.Ballot, Ballot.None, Ballot.None, null);
    }

    /// <summary>Answers like an Accept, but refuses if this acceptor holds a value that the proposer missed.</summary>
    /// <param name="self">The acceptor.</param>
    /// <param name="request">The request.</param>
    /// <param name="next">The state after the request; equal to this one if nothing changed.</param>
    public Reply Step(NodeId self, in ConditionalAccept request, out RegisterState next)
    {
        if (AcceptedBallot <= request.Basis || AcceptedBallot == request.Accept.Ballot)
        {
            return Step(self, request.Accept, out next);
        }
        next = this;
        return new Reply(ReplyKind.Nack, self, request.Accept.Ballot, Promised, Ballot.None, null);
    }

    /// <summary>Reports what was accepted. The report may leave only when this state is on disk.</summary>
    public Report Report(NodeId self) => new(self, AcceptedBallot, AcceptedValue);

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(Promised);
        writer.Write(AcceptedBallot);
        if (AcceptedValue is { } value)
        {
            writer.Write(value);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static RegisterState Read(ref StateReader reader)
    {
        var promised = reader.ReadBallot();
        var accepted = reader.ReadBallot();
        Check.That(promised >= accepted);
        return new RegisterState(promised, accepted, accepted.IsNone ? null : reader.ReadValue());
    }
}
