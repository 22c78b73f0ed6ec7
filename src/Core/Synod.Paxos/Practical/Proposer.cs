using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>The progress of a proposer with its current ballot.</summary>
public enum ProposerStage : byte
{
    /// <summary>It has no ballot, or one that can no longer get a quorum.</summary>
    Idle = 0,

    /// <summary>Phase 1 has begun.</summary>
    Preparing = 1,

    /// <summary>Phase 1 is complete: its ballot is prepared, and it believes that it leads.</summary>
    Leading = 2,
}

/// <summary>
/// The proposer of <see cref="Essential"/>, extended for several proposers and lossy links. It observes the ballots of
/// others, gives up a ballot that cannot succeed, sends messages again, knows whether it leads, and can be passive.
/// </summary>
/// <remarks>
/// Leadership is a belief: another proposer may already have prepared a higher ballot. Then acceptors refuse this
/// proposer's Accepts. A proposer leads only after phase 1 of exactly its ballot, and this holds for the first leader
/// as well.
/// </remarks>
public sealed class Proposer
{
    private readonly Essential.Proposer _paper;
    private readonly Configuration _configuration;
    private Ballot _observed;

    /// <summary>Starts a proposer, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
    /// <param name="configuration">The voters and their quorum system.</param>
    /// <param name="durable">
    /// The mark on its disk; the default value for a new disk. Without the mark, a restarted proposer would use ballots
    /// again for other values.
    /// </param>
    public Proposer(NodeId self, uint incarnation, Configuration configuration, BallotMark durable)
    {
        _paper = new Essential.Proposer(self, incarnation, configuration, durable);
        _configuration = configuration;
        _observed = durable.Ballot;
    }

    /// <summary>Whether it sends messages. A passive proposer still processes them.</summary>
    public bool IsActive { get; set; } = true;

    /// <summary>The progress with the current ballot.</summary>
    public ProposerStage Stage { get; private set; }

    /// <summary>Whether it believes that it leads.</summary>
    public bool IsLeader => Stage == ProposerStage.Leading;

    /// <summary>
    /// The current ballot; <see cref="Ballot.None"/> after a start until the first <see cref="Prepare"/>.
    /// </summary>
    public Ballot Ballot => _paper.Ballot;

    /// <inheritdoc cref="Essential.Proposer.Value"/>
    public Value? Value => _paper.Value;

    /// <summary>The ballot under which <see cref="Value"/> was accepted; none for the caller's value.</summary>
    public Ballot HighestAccepted => _paper.HighestAccepted;

    /// <summary>The voters that promised <see cref="Ballot"/>.</summary>
    public MemberSet Promises => _paper.Promises;

    /// <summary>The voters that refused <see cref="Ballot"/>.</summary>
    public MemberSet Nacks { get; private set; }

    /// <summary>
    /// Sets the value to propose. Only the first call has an effect. A leader returns the Accept at once.
    /// </summary>
    public Accept? Propose(Value value)
    {
        var accept = _paper.Propose(value);
        return IsLeader && IsActive ? accept : null;
    }

    /// <summary>
    /// Begins phase 1 with a new ballot, above all ballots that this proposer has used or observed. The proposer does
    /// not lead until phase 1 is complete. Null if it is passive.
    /// </summary>
    public AfterWrite<BallotMark, Prepare>? Prepare()
    {
        if (!IsActive)
        {
            return null;
        }
        Stage = ProposerStage.Preparing;
        Nacks = MemberSet.Empty;
        var prepare = _paper.Prepare(above: _observed);
        // The new ballot is above it.
        _observed = Ballot.None;
        return prepare;
    }

    /// <summary>
    /// Returns the current Prepare again. Promises that have already arrived still count. Null if phase 1 is not open
    /// or the proposer is passive.
    /// </summary>
    public AfterWrite<BallotMark, Prepare>? ResendPrepare() =>
        Stage == ProposerStage.Preparing && IsActive ? new(new BallotMark(Ballot), new Prepare(Ballot)) : null;

    /// <summary>
    /// Returns the leader's Accept again, with the same value. Null if the proposer does not lead, has no value or is
    /// passive.
    /// </summary>
    public Accept? ResendAccept() => IsLeader && IsActive && Value is { } value ? new Accept(Ballot, value) : null;

    /// <summary>
    /// Phase 2a. The promise that completes a quorum makes this proposer the leader, even without a value to propose.
    /// Later promises are ignored.
    /// </summary>
    public Accept? Step(in Promise promise)
    {
        Observe(promise.Ballot);
        if (Stage != ProposerStage.Preparing)
        {
            return null;
        }
        var accept = _paper.Step(promise);
        if (!_configuration.Quorums.IsPhase1Quorum(Promises))
        {
            return null;
        }
        Stage = ProposerStage.Leading;
        return IsActive ? accept : null;
    }

    /// <summary>
    /// Counts a refusal. Returns true when the voters that have not refused are no longer a quorum; the proposer then
    /// gives up the ballot and its leadership. The host decides when to try a higher ballot. It should wait, otherwise
    /// proposers keep refusing each other.
    /// </summary>
    public bool Step(in Nack nack)
    {
        Observe(nack.Promised);
        var place = _configuration.PlaceOf(nack.From);
        if (Stage == ProposerStage.Idle || nack.Ballot != Ballot || place < 0)
        {
            return false;
        }
        // An acceptor refuses only if it has promised a higher ballot.
        Check.That(nack.Promised > nack.Ballot);
        Nacks = Nacks.With(place);
        var left = Nacks.ComplementIn(MemberSet.First(_configuration.Voters.Count));
        // In phase 1, a promise still counts although the acceptor has since promised a higher ballot.
        var canSucceed = Stage == ProposerStage.Preparing
            ? _configuration.Quorums.IsPhase1Quorum(new MemberSet(left.Bits | Promises.Bits))
            : _configuration.Quorums.IsPhase2Quorum(left);
        if (canSucceed)
        {
            return false;
        }
        Stage = ProposerStage.Idle;
        return true;
    }

    /// <summary>
    /// Observes a ballot of another proposer, so that this proposer's next ballot is above it. Lower ballots than the
    /// observed one are ignored, and so are rounds from <see cref="Ballot.RoundMax"/> on.
    /// </summary>
    public void Observe(Ballot ballot)
    {
        // The next ballot is above the current one anyway.
        if (ballot > Ballot && ballot > _observed && ballot.Round < Ballot.RoundMax)
        {
            _observed = ballot;
        }
    }

    /// <summary>Gives up the leadership, or the attempt to get it.</summary>
    public void Resign() => Stage = ProposerStage.Idle;

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        _paper.Write(writer);
        writer.Write(_observed);
        writer.WriteByte((byte)Stage);
        writer.Write(Nacks);
        writer.Write(IsActive);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _paper.Read(ref reader);
        _observed = reader.ReadBallot();
        Stage = (ProposerStage)reader.ReadByte();
        Nacks = reader.ReadMemberSet();
        IsActive = reader.ReadBool();
    }
}
