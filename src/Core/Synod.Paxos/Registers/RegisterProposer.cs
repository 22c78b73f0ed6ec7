namespace Synod.Paxos.Registers;

/// <summary>How far a <see cref="RegisterProposer"/> has come.</summary>
public enum ProposerPhase : byte
{
    /// <summary>No ballot is in use.</summary>
    Idle,

    /// <summary>The Prepare is on its way; promises are counted.</summary>
    Preparing,

    /// <summary>Phase 1 is complete: the current value is known, and the next one can be proposed.</summary>
    Prepared,

    /// <summary>The Accept is on its way; acceptances are counted.</summary>
    Proposing,

    /// <summary>The value is chosen, but the next ballot is not prepared.</summary>
    Chosen,
}

/// <summary>What an answer has changed.</summary>
public enum Progress : byte
{
    /// <summary>More answers are needed.</summary>
    None,

    /// <summary>Phase 1 is complete.</summary>
    Prepared,

    /// <summary>The proposed value is chosen.</summary>
    Chosen,

    /// <summary>
    /// The ballot is not expected to succeed, because too many acceptors have promised a higher one. In phase 1 nothing
    /// was proposed. In phase 2 it is unknown whether the proposed value is chosen, because an acceptance may have been
    /// lost.
    /// </summary>
    Refused,
}

/// <summary>
/// One node's attempts to change one register (Rystsov 2018, §2.2). Phase 1 finds the current value. The caller
/// computes the next value from it, and phase 2 proposes that one.
/// </summary>
/// <remarks>
/// A ballot is used for one value at most. After a refusal, a timeout or a cancelled change the caller must
/// <see cref="Abandon"/> the ballot, because a lost answer may have chosen the value. The next attempt then begins with
/// phase 1 under a new ballot.
/// <para>
/// The object has no durable state. After a restart, or when the configuration changes, the caller creates a new one.
/// It may also discard one at any time: the next change then needs two round trips.
/// </para>
/// </remarks>
/// <param name="configuration">The voters and their quorum system.</param>
public sealed class RegisterProposer(Configuration configuration)
{
    private MemberSet _answers;
    private MemberSet _refusals;
    private Ballot _next;

    /// <summary>How far the attempt has come.</summary>
    public ProposerPhase Phase { get; private set; }

    /// <summary>The ballot in use, or the last one if the proposer is idle. No ballot is used twice.</summary>
    public Ballot Ballot { get; private set; }

    /// <summary>
    /// The ballot of <see cref="Value"/>, or <see cref="Ballot.None"/> if the register is empty.
    /// </summary>
    public Ballot ValueBallot { get; private set; }

    /// <summary>
    /// The highest value that was accepted. In phase Prepared it is the current value of the register: null if the
    /// register is empty.
    /// </summary>
    public Value? Value { get; private set; }

    /// <summary>The highest ballot that a refusal named, for the choice of the next ballot.</summary>
    public Ballot HighestRefusal { get; private set; }

    /// <summary>
    /// Whether the promise of any further acceptor would complete phase 1. With three acceptors, this is true after the
    /// promise of the node's own one.
    /// </summary>
    public bool LacksOnePromise
    {
        get
        {
            for (var place = 0; place < configuration.Quorums.Voters; place++)
            {
                if (!_answers.Contains(place) && !configuration.Quorums.IsPhase1Quorum(_answers.With(place)))
                {
                    return false;
                }
            }
            return Phase == ProposerPhase.Preparing;
        }
    }

    /// <summary>Begins phase 1 and forgets everything about earlier ballots.</summary>
    /// <param name="ballot">A ballot that this node has never used, not even before a crash.</param>
    public Prepare Prepare(Ballot ballot)
    {
        Check.That(ballot > Ballot);
        Begin(ProposerPhase.Preparing, ballot);
        (_next, ValueBallot, Value) = (Ballot.None, Ballot.None, null);
        return new Prepare(ballot);
    }

    /// <summary>
    /// Continues with a ballot that an earlier change has prepared (<see cref="Accept.Next"/>). Phase 1 is complete.
    /// </summary>
    /// <param name="ballot">The prepared ballot. No value was proposed under it.</param>
    /// <param name="valueBallot">The ballot under which the earlier change was chosen.</param>
    /// <param name="value">The chosen value.</param>
    public void Resume(Ballot ballot, Ballot valueBallot, Value? value)
    {
        Check.That(ballot > valueBallot && valueBallot.IsNone == !value.HasValue);
        Begin(ProposerPhase.Prepared, ballot);
        (_next, ValueBallot, Value) = (Ballot.None, valueBallot, value);
    }

    /// <summary>Proposes the next value. Phase 1 must be complete.</summary>
    /// <param name="value">The value, computed from <see cref="Value"/>.</param>
    /// <param name="next">
    /// A ballot for the next change, which this node has never used; or <see cref="Ballot.None"/>.
    /// </param>
    public Accept Propose(Value value, Ballot next)
    {
        Check.That(Phase == ProposerPhase.Prepared);
        return BeginPhase2(value, next);
    }

    /// <summary>Proposes the next value while <see cref="LacksOnePromise"/> is true. It saves a round trip.</summary>
    /// <param name="value">The value, computed from <see cref="Value"/>.</param>
    /// <param name="next">As in <see cref="Propose"/>.</param>
    /// <returns>
    /// The request for the acceptors whose promises were not counted. The others may get its plain Accept only after a
    /// receiver has confirmed the condition. Otherwise a value with an outdated basis could replace a chosen one.
    /// </returns>
    public ConditionalAccept ProposeConditionally(Value value, Ballot next)
    {
        Check.That(LacksOnePromise);
        var basis = ValueBallot;
        return new ConditionalAccept(BeginPhase2(value, next), basis);
    }

    /// <summary>Gives the ballot up. It must not be used again, so the next change begins with phase 1.</summary>
    public void Abandon()
    {
        Begin(ProposerPhase.Idle, Ballot);
        (_next, ValueBallot, Value) = (Ballot.None, Ballot.None, null);
    }

    /// <summary>
    /// Counts the answer of an acceptor. Answers to earlier ballots, repeated answers and answers of nodes that do not
    /// vote change nothing.
    /// </summary>
    /// <remarks>
    /// When a value is chosen, <see cref="Phase"/> tells whether the next ballot is prepared too. If phase 1 needs more
    /// acceptors than phase 2, this can follow with a later answer.
    /// </remarks>
    public Progress Step(in Reply reply)
    {
        var place = configuration.PlaceOf(reply.From);
        if (Phase == ProposerPhase.Idle || reply.Ballot != Ballot || place < 0)
        {
            return Progress.None; // An answer to an earlier attempt.
        }
        return reply.Kind switch
        {
            ReplyKind.Promise when Phase == ProposerPhase.Preparing => Promised(reply, place),
            ReplyKind.Accepted when Phase is ProposerPhase.Proposing or ProposerPhase.Chosen => Accepted(place),
            ReplyKind.Nack when Phase is ProposerPhase.Preparing or ProposerPhase.Proposing => Refused(reply, place),
            _ => Progress.None,
        };
    }

    /// <summary>Whether the present phase can reach its quorum if only these voters still answer.</summary>
    public bool CanSucceedWith(MemberSet voters)
    {
        // An acceptor that has answered counts, even if it refuses a late copy of the message after a higher promise.
        var others = _refusals.ComplementIn(voters).Union(_answers);
        return Phase == ProposerPhase.Preparing
            ? configuration.Quorums.IsPhase1Quorum(others)
            : configuration.Quorums.IsPhase2Quorum(others);
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteNumber((ulong)Phase);
        writer.Write(Ballot);
        writer.Write(_next);
        writer.Write(_answers);
        writer.Write(_refusals);
        writer.Write(HighestRefusal);
        writer.Write(ValueBallot);
        writer.Write(Value);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        Phase = (ProposerPhase)reader.ReadNumber();
        Ballot = reader.ReadBallot();
        _next = reader.ReadBallot();
        _answers = reader.ReadMemberSet();
        _refusals = reader.ReadMemberSet();
        HighestRefusal = reader.ReadBallot();
        ValueBallot = reader.ReadBallot();
        Value = reader.ReadOptionalValue();
    }

    private void Begin(ProposerPhase phase, Ballot ballot)
    {
        (Phase, Ballot) = (phase, ballot);
        (_answers, _refusals) = (MemberSet.Empty, MemberSet.Empty);
    }

    private Accept BeginPhase2(Value value, Ballot next)
    {
        Check.That(next.IsNone || next > Ballot);
        Begin(ProposerPhase.Proposing, Ballot);
        (_next, ValueBallot, Value) = (next, Ballot, value);
        return new Accept(Ballot, value, next);
    }

    private Progress Promised(in Reply reply, int place)
    {
        Check.That(reply.AcceptedBallot < Ballot);
        Check.That(reply.AcceptedBallot.IsNone == !reply.AcceptedValue.HasValue);
        _answers = _answers.With(place);
        if (reply.AcceptedBallot > ValueBallot)
        {
            (ValueBallot, Value) = (reply.AcceptedBallot, reply.AcceptedValue);
        }
        else if (reply.AcceptedBallot == ValueBallot && !ValueBallot.IsNone)
        {
            Check.That(reply.AcceptedValue == Value);
        }
        if (!configuration.Quorums.IsPhase1Quorum(_answers))
        {
            return Progress.None;
        }
        Phase = ProposerPhase.Prepared;
        return Progress.Prepared;
    }

    private Progress Accepted(int place)
    {
        if (Phase == ProposerPhase.Chosen && _next.IsNone)
        {
            return Progress.None;
        }
        _answers = _answers.With(place);
        var progress = Progress.None;
        if (Phase == ProposerPhase.Proposing && configuration.Quorums.IsPhase2Quorum(_answers))
        {
            Phase = ProposerPhase.Chosen;
            progress = Progress.Chosen;
        }
        // Each of these acceptors has promised the next ballot. At that moment, the chosen value was the latest one
        // that it had accepted. So phase 1 of the next ballot is complete as soon as they are a quorum of phase 1.
        if (Phase == ProposerPhase.Chosen && !_next.IsNone && configuration.Quorums.IsPhase1Quorum(_answers))
        {
            Begin(ProposerPhase.Prepared, _next);
            _next = Ballot.None;
        }
        return progress;
    }

    private Progress Refused(in Reply reply, int place)
    {
        HighestRefusal = Ballot.Max(HighestRefusal, reply.Promised);
        _refusals = _refusals.With(place);
        return CanSucceedWith(MemberSet.First(configuration.Quorums.Voters)) ? Progress.None : Progress.Refused;
    }
}
