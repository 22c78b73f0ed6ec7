using Synod.Paxos.Essential;
using Synod.Paxos.Practical;

namespace Synod.Paxos.External;

/// <summary>
/// A <see cref="Practical.Member"/> that also knows the current leader. It is for hosts with their own failure
/// detector, such as an operator, a cluster manager or a lease. The host decides when to <see cref="Prepare"/>. The
/// member that completes phase 1 sends a <see cref="Proclamation"/>, and all members follow the highest proclaimed
/// ballot.
/// </summary>
/// <remarks>
/// "A single distinguished proposer" is needed for progress only: "safety is ensured regardless of the success or
/// failure of the election" (Lamport 2001, §2.4). There is no leader at the start, even if the host has appointed one:
/// the first leader also has to complete phase 1.
/// </remarks>
/// <param name="self">Its number.</param>
/// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
/// <param name="configuration">The voters and their quorum system.</param>
/// <param name="durable">The state on its disk; the default value for a new disk.</param>
public sealed class Member(NodeId self, uint incarnation, Configuration configuration, MemberState durable)
{
    private readonly Practical.Member _member = new(self, incarnation, configuration, durable);

    /// <summary>Its number.</summary>
    public NodeId Self => self;

    /// <summary>The highest ballot known to lead; <see cref="Ballot.None"/> without a leader.</summary>
    public Ballot Leader { get; private set; }

    /// <inheritdoc cref="Practical.Member.State"/>
    public MemberState State => _member.State;

    /// <inheritdoc cref="Practical.Member.IsActive"/>
    public bool IsActive
    {
        get => _member.IsActive;
        set => _member.IsActive = value;
    }

    /// <inheritdoc cref="Practical.Proposer.Stage"/>
    public ProposerStage Stage => _member.Stage;

    /// <inheritdoc cref="Practical.Proposer.IsLeader"/>
    public bool IsLeader => _member.IsLeader;

    /// <inheritdoc cref="Practical.Proposer.Ballot"/>
    public Ballot Ballot => _member.Ballot;

    /// <inheritdoc cref="Practical.Proposer.Value"/>
    public Value? Value => _member.Value;

    /// <inheritdoc cref="Practical.Proposer.Nacks"/>
    public MemberSet Nacks => _member.Nacks;

    /// <inheritdoc cref="Practical.Learner.Chosen"/>
    public Value? Chosen => _member.Chosen;

    /// <inheritdoc cref="Practical.Proposer.Propose"/>
    public Accept? Propose(Value value) => _member.Propose(value);

    /// <inheritdoc cref="Practical.Proposer.Prepare"/>
    public AfterWrite<MemberState, Prepare>? Prepare()
    {
        var prepare = _member.Prepare();
        ForgetOwnLeadership();
        return prepare;
    }

    /// <inheritdoc cref="Practical.Proposer.ResendPrepare"/>
    public AfterWrite<MemberState, Prepare>? ResendPrepare() => _member.ResendPrepare();

    /// <inheritdoc cref="Practical.Proposer.ResendAccept"/>
    public Accept? ResendAccept() => _member.ResendAccept();

    /// <inheritdoc cref="Practical.Member.Step(in Essential.Prepare)"/>
    public Answer<MemberState, Promise> Step(in Prepare prepare) => _member.Step(prepare);

    /// <inheritdoc cref="Practical.Member.Step(in Accept)"/>
    public Answer<MemberState, Accepted> Step(in Accept accept) => _member.Step(accept);

    /// <inheritdoc cref="Practical.Learner.Step"/>
    public Value? Step(in Accepted accepted) => _member.Step(accepted);

    /// <inheritdoc cref="Practical.Proposer.Resign"/>
    public void Resign()
    {
        _member.Resign();
        ForgetOwnLeadership();
    }

    /// <summary>Phase 2a. The promise that completes a quorum makes this member the leader.</summary>
    public Outcome Step(in Promise promise)
    {
        var led = IsLeader;
        var accept = _member.Step(promise);
        if (led || !IsLeader)
        {
            return new(accept, null, null);
        }
        var change = new LeaderChange(Leader, Ballot, OwnLead.Gained);
        Leader = Ballot;
        return new(accept, IsActive ? new Proclamation(Ballot) : null, change);
    }

    /// <summary>
    /// Counts a refusal. A leader that can no longer get a quorum steps down, and has no leader until another one
    /// proclaims itself. A candidate gives up its attempt; see <see cref="Stage"/>. The host decides when to prepare
    /// again.
    /// </summary>
    public LeaderChange? Step(in Nack nack)
    {
        var led = IsLeader;
        if (!_member.Step(nack) || !led)
        {
            return null;
        }
        var change = new LeaderChange(Leader, Ballot.None, OwnLead.Lost);
        Leader = Ballot.None;
        return change;
    }

    /// <summary>
    /// Follows a leader with a higher ballot than the known one, and ends this member's own leadership or attempt. A
    /// lower or equal ballot changes nothing.
    /// </summary>
    public LeaderChange? Step(in Proclamation proclamation)
    {
        if (proclamation.Ballot <= Leader || proclamation.Ballot.Round > Ballot.RoundMax
            || proclamation.Ballot.Node == self)
        {
            return null;
        }
        var change = new LeaderChange(
            Leader, proclamation.Ballot, IsLeader ? OwnLead.Lost : OwnLead.Unchanged);
        _member.Observe(proclamation.Ballot);
        _member.Resign();
        Leader = proclamation.Ballot;
        return change;
    }

    /// <summary>Clears the known leader if it is this member and this member no longer leads.</summary>
    private void ForgetOwnLeadership() => Leader = Leader.Node == self && !IsLeader ? Ballot.None : Leader;

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        _member.Write(writer);
        writer.Write(Leader);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _member.Read(ref reader);
        Leader = reader.ReadBallot();
    }
}
