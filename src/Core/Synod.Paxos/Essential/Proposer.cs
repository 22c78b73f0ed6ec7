namespace Synod.Paxos.Essential;

/// <summary>
/// The proposer of single-decree Paxos (Lamport 2001, §2.2). It learns from a phase-1 quorum which value may already be
/// chosen, and proposes that one. It proposes its own value only if no value can have been chosen.
/// </summary>
public sealed class Proposer
{
    private readonly NodeId _self;
    private readonly uint _incarnation;
    private readonly Configuration _configuration;
    private Ballot _mark;
    private Value? _own;
    private Value? _reported;
    private bool _acceptSent;

    /// <summary>Starts a proposer, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
    /// <param name="configuration">The voters and their quorum system.</param>
    /// <param name="durable">The mark on its disk; the default value for a new disk.</param>
    public Proposer(NodeId self, uint incarnation, Configuration configuration, BallotMark durable)
    {
        _self = self;
        _incarnation = incarnation;
        _configuration = configuration;
        _mark = durable.Ballot;
    }

    /// <summary>
    /// The current ballot. <see cref="Ballot.None"/> after a start until the first <see cref="Prepare"/>: answers to a
    /// ballot from before a crash must not count, because its value is forgotten.
    /// </summary>
    public Ballot Ballot { get; private set; }

    /// <summary>
    /// The value to propose under <see cref="Ballot"/>: one that a promise for this ballot reported as accepted, or
    /// else the caller's value.
    /// </summary>
    public Value? Value => _reported ?? _own;

    /// <summary>
    /// The ballot under which <see cref="Value"/> was accepted; <see cref="Ballot.None"/> for the caller's value.
    /// </summary>
    public Ballot HighestAccepted { get; private set; }

    /// <summary>
    /// The voters that promised <see cref="Ballot"/>. It is a set, so that a repeated answer does not count twice.
    /// </summary>
    public MemberSet Promises { get; private set; }

    /// <summary>
    /// Sets the value to propose. Only the first call has an effect. If phase 1 is already complete, this returns the
    /// Accept.
    /// </summary>
    public Accept? Propose(Value value)
    {
        _own ??= value;
        return AcceptOnce();
    }

    /// <summary>
    /// "A proposer selects a proposal number n and sends a prepare request with number n" (§2.2, phase 1a), a higher
    /// one each time. The message leaves when the mark is on disk. Otherwise the proposer could use n for another value
    /// after a crash.
    /// </summary>
    /// <param name="above">A ballot that another proposer uses; the new ballot is also above this one.</param>
    public AfterWrite<BallotMark, Prepare> Prepare(Ballot above = default)
    {
        _mark = Ballot.Max(_mark, above).NextFor(_self, _incarnation);
        Ballot = _mark;
        Promises = MemberSet.Empty;
        // If a value that an earlier ballot found is chosen, the new quorum reports it again.
        HighestAccepted = Ballot.None;
        _reported = null;
        _acceptSent = false;
        return new(new BallotMark(Ballot), new Prepare(Ballot));
    }

    /// <summary>
    /// "If the proposer receives a response to its prepare requests (numbered n) from a majority of acceptors, then it
    /// sends an accept request [...] for a proposal numbered n with a value v, where v is the value of the
    /// highest-numbered proposal among the responses, or is any value if the responses reported no proposals" (§2.2,
    /// phase 2a). Null if phase 1 is not complete, or if the Accept was already returned.
    /// </summary>
    public Accept? Step(in Promise promise)
    {
        var place = _configuration.PlaceOf(promise.From);
        // Once the Accept has left, a late answer must not change the value that this ballot is bound to.
        if (_acceptSent || Ballot.IsNone || promise.Ballot != Ballot || place < 0 || Promises.Contains(place))
        {
            return null;
        }
        // No acceptor can have accepted under this ballot yet, unless the ballot was used before.
        Check.That(promise.AcceptedBallot < Ballot);
        Check.That(promise.AcceptedBallot.IsNone == !promise.AcceptedValue.HasValue);
        Promises = Promises.With(place);
        if (promise.AcceptedBallot > HighestAccepted)
        {
            // P2c: the value of the highest ballot may already be chosen, so it replaces the caller's value.
            HighestAccepted = promise.AcceptedBallot;
            _reported = promise.AcceptedValue;
        }
        else if (promise.AcceptedBallot == HighestAccepted && !HighestAccepted.IsNone)
        {
            // With two values under one ballot, neither would be a safe choice.
            Check.That(promise.AcceptedValue == Value);
        }
        return AcceptOnce();
    }

    private Accept? AcceptOnce()
    {
        if (_acceptSent || Value is not { } value || !_configuration.Quorums.IsPhase1Quorum(Promises))
        {
            return null;
        }
        _acceptSent = true;
        return new Accept(Ballot, value);
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(_mark);
        writer.Write(!Ballot.IsNone);
        writer.Write(Promises);
        writer.Write(_acceptSent);
        writer.Write(HighestAccepted);
        writer.Write(_reported);
        writer.Write(_own);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _mark = reader.ReadBallot();
        Ballot = reader.ReadBool() ? _mark : Ballot.None;
        Promises = reader.ReadMemberSet();
        _acceptSent = reader.ReadBool();
        HighestAccepted = reader.ReadBallot();
        _reported = reader.ReadOptionalValue();
        _own = reader.ReadOptionalValue();
    }
}
