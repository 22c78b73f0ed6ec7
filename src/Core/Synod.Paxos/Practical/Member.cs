using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// The proposer, acceptor and learner of one node, with one record on disk. The proposer also learns of other nodes'
/// ballots from the requests to the acceptor.
/// </summary>
/// <remarks>
/// Prepare, Accept and Accepted go to all members, including this one. Promise and Nack go to the owner of the ballot.
/// An <see cref="Outbox{TRecord, TMessage}"/> holds the messages that wait for the disk.
/// </remarks>
public sealed class Member
{
    private readonly Proposer _proposer;
    private readonly Acceptor _acceptor;
    private readonly Learner _learner;
    private BallotMark _mark;

    /// <summary>Starts a member, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
    /// <param name="configuration">
    /// The voters and their quorum system. During a decision it can be replaced only by a configuration whose quorums
    /// intersect the old quorums. To replace it, make a new member from <see cref="State"/>. The new member counts all
    /// votes again.
    /// </param>
    /// <param name="durable">The state on its disk; the default value for a new disk.</param>
    public Member(NodeId self, uint incarnation, Configuration configuration, MemberState durable)
    {
        _proposer = new Proposer(self, incarnation, configuration, durable.Mark);
        _acceptor = new Acceptor(self, durable.Acceptor);
        _learner = new Learner(configuration);
        _mark = durable.Mark;
        Self = self;
        Configuration = configuration;
        // This node's next ballot must be above the one that it has promised to another node.
        _proposer.Observe(durable.Acceptor.Promised);
    }

    /// <summary>Its number.</summary>
    public NodeId Self { get; }

    /// <summary>The voters and their quorum system.</summary>
    public Configuration Configuration { get; }

    /// <summary>The state that must survive a crash. It may be newer than the state on disk.</summary>
    public MemberState State => new(_mark, _acceptor.State);

    /// <summary>
    /// Whether proposer and acceptor send messages. A passive member still processes messages, writes and learns.
    /// </summary>
    public bool IsActive
    {
        get => _acceptor.IsActive;
        set => (_acceptor.IsActive, _proposer.IsActive) = (value, value);
    }

    /// <inheritdoc cref="Proposer.Stage"/>
    public ProposerStage Stage => _proposer.Stage;

    /// <inheritdoc cref="Proposer.IsLeader"/>
    public bool IsLeader => _proposer.IsLeader;

    /// <inheritdoc cref="Proposer.Ballot"/>
    public Ballot Ballot => _proposer.Ballot;

    /// <inheritdoc cref="Proposer.Value"/>
    public Value? Value => _proposer.Value;

    /// <inheritdoc cref="Proposer.HighestAccepted"/>
    public Ballot HighestAccepted => _proposer.HighestAccepted;

    /// <inheritdoc cref="Proposer.Promises"/>
    public MemberSet Promises => _proposer.Promises;

    /// <inheritdoc cref="Proposer.Nacks"/>
    public MemberSet Nacks => _proposer.Nacks;

    /// <inheritdoc cref="Learner.Chosen"/>
    public Value? Chosen => _learner.Chosen;

    /// <inheritdoc cref="Learner.ChosenBallot"/>
    public Ballot ChosenBallot => _learner.ChosenBallot;

    /// <inheritdoc cref="Learner.Acceptors"/>
    public MemberSet Acceptors => _learner.Acceptors;

    /// <inheritdoc cref="Proposer.Propose"/>
    public Accept? Propose(Value value) => _proposer.Propose(value);

    /// <inheritdoc cref="Proposer.Prepare"/>
    public AfterWrite<MemberState, Prepare>? Prepare() => Marked(_proposer.Prepare());

    /// <inheritdoc cref="Proposer.ResendPrepare"/>
    public AfterWrite<MemberState, Prepare>? ResendPrepare() => Marked(_proposer.ResendPrepare());

    /// <inheritdoc cref="Proposer.ResendAccept"/>
    public Accept? ResendAccept() => _proposer.ResendAccept();

    /// <inheritdoc cref="Proposer.Observe"/>
    public void Observe(Ballot ballot) => _proposer.Observe(ballot);

    /// <inheritdoc cref="Proposer.Resign"/>
    public void Resign() => _proposer.Resign();

    /// <inheritdoc cref="Acceptor.Step(in Essential.Prepare)"/>
    public Answer<MemberState, Promise> Step(in Prepare prepare)
    {
        _proposer.Observe(prepare.Ballot);
        return Whole(_acceptor.Step(prepare));
    }

    /// <inheritdoc cref="Acceptor.Step(in Accept)"/>
    public Answer<MemberState, Accepted> Step(in Accept accept)
    {
        _proposer.Observe(accept.Ballot);
        return Whole(_acceptor.Step(accept));
    }

    /// <inheritdoc cref="Proposer.Step(in Promise)"/>
    public Accept? Step(in Promise promise) => _proposer.Step(promise);

    /// <inheritdoc cref="Proposer.Step(in Nack)"/>
    public bool Step(in Nack nack) => _proposer.Step(nack);

    /// <inheritdoc cref="Learner.Step"/>
    public Value? Step(in Accepted accepted) => _learner.Step(accepted);

    private AfterWrite<MemberState, Prepare>? Marked(AfterWrite<BallotMark, Prepare>? prepare)
    {
        if (prepare is not { } some)
        {
            return null;
        }
        _mark = some.Record;
        return some.Within(State, static message => message);
    }

    private Answer<MemberState, TReply> Whole<TReply>(in Answer<AcceptorState, TReply> answer)
        where TReply : struct
    {
        MemberState? record = answer.Record.HasValue ? State : null;
        return new(record, answer.Reply?.Within(State, static message => message), answer.Nack);
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(_mark.Ballot);
        _proposer.Write(writer);
        _acceptor.Write(writer);
        _learner.Write(writer);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _mark = new BallotMark(reader.ReadBallot());
        _proposer.Read(ref reader);
        _acceptor.Read(ref reader);
        _learner.Read(ref reader);
    }
}
