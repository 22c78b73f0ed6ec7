using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

/// <summary>
/// An acceptor of a <see cref="RegisterWorld"/>, with one register. It writes each state to disk before it answers. To
/// see the effect of a rule, explore the world with a derived class that breaks it.
/// </summary>
/// <param name="self">The node of the acceptor.</param>
public class RegisterAcceptor(NodeId self)
{
    private RegisterState? _held;
    private RegisterFloor _floor;

    /// <summary>What the acceptor holds. After a removal only the floor is left.</summary>
    public RegisterState State => _held ?? _floor.Absent;

    /// <summary>Its disk, in a world with patches.</summary>
    internal PatchJournal? Journal { get; set; }

    /// <summary>Phase 1b.</summary>
    public Reply Step(in Prepare prepare)
    {
        var reply = State.Step(self, prepare, out var next);
        Keep(next);
        return reply;
    }

    /// <summary>Phase 2b.</summary>
    public virtual Reply Step(in Accept accept)
    {
        var reply = State.Step(self, accept, out var next);
        Keep(next);
        return reply;
    }

    /// <summary>Both phases at once.</summary>
    public virtual Reply Step(in ConditionalAccept request)
    {
        var reply = State.Step(self, request, out var next);
        Keep(next);
        return reply;
    }

    /// <summary>Removes a deleted register.</summary>
    /// <returns>Whether it was removed.</returns>
    public bool Step(in Collect collect)
    {
        if (_held is not { } held || !_floor.TryCollect(held, collect, out var next))
        {
            return false;
        }
        (_held, _floor) = (null, Raise(next, held));
        return true;
    }

    /// <summary>Answers a read.</summary>
    public Report Report() => State.Report(self);

    /// <summary>Writes the state as canonical bytes.</summary>
    public void Write(StateWriter writer)
    {
        writer.WriteNumber(_floor.Round);
        writer.Write(_held.HasValue);
        _held?.Write(writer);
        Journal?.Write(writer);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _floor = new RegisterFloor(reader.ReadNumber());
        _held = reader.ReadBool() ? RegisterState.Read(ref reader) : null;
        Journal?.Read(ref reader);
    }

    /// <summary>Replaces the state.</summary>
    protected void Keep(RegisterState next) => _held = next == State ? _held : next;

    /// <summary>Returns the floor after a removal.</summary>
    protected virtual RegisterFloor Raise(RegisterFloor floor, in RegisterState removed) => floor;
}

/// <summary>
/// A node that changes the register of a <see cref="RegisterWorld"/>: a <see cref="RegisterProposer"/> with its <see
/// cref="BallotCounter"/>.
/// </summary>
/// <param name="self">The node.</param>
/// <param name="configuration">The acceptors and their quorums.</param>
public class RegisterNode(NodeId self, Configuration configuration)
{
    private BallotCounter _ballots = new(self, 1, mark: 0);
    private RegisterProposer _proposer = new(configuration);

    /// <summary>How far the current attempt has come.</summary>
    public ProposerPhase Phase => _proposer.Phase;

    /// <summary>The ballot of the current attempt.</summary>
    public Ballot Ballot => _proposer.Ballot;

    /// <summary>The value that phase 1 has found.</summary>
    public Value? Value => _proposer.Value;

    /// <summary>The ballot of this value.</summary>
    public Ballot ValueBallot => _proposer.ValueBallot;

    /// <summary>Whether any further promise would complete phase 1.</summary>
    public bool LacksOnePromise => _proposer.LacksOnePromise;

    /// <summary>The mark that is on disk.</summary>
    public ulong Mark => _ballots.Mark;

    /// <summary>Begins an attempt under a new ballot.</summary>
    public Prepare Prepare() => _proposer.Prepare(_ballots.Next(_proposer.HighestRefusal));

    /// <summary>Proposes a value. Phase 1 must be complete.</summary>
    /// <param name="value">The value.</param>
    /// <param name="preparesNext">Whether the message also prepares the next ballot.</param>
    public virtual Accept Propose(Value value, bool preparesNext) =>
        _proposer.Propose(value, preparesNext ? _ballots.Next() : Ballot.None);

    /// <summary>Like <see cref="Propose"/>, but before the last promise.</summary>
    public ConditionalAccept ProposeConditionally(Value value, bool preparesNext) =>
        _proposer.ProposeConditionally(value, preparesNext ? _ballots.Next() : Ballot.None);

    /// <summary>Ends an attempt whose result is unknown.</summary>
    public virtual void Abandon() => _proposer.Abandon();

    /// <summary>Receives an answer.</summary>
    public virtual Progress Step(in Reply reply) => _proposer.Step(reply);

    /// <summary>Restarts after a crash.</summary>
    /// <param name="mark">The mark that was on disk.</param>
    public virtual void Restart(ulong mark)
    {
        _ballots = new BallotCounter(self, 1, mark);
        _proposer = new RegisterProposer(configuration);
    }

    /// <summary>Writes the state as canonical bytes.</summary>
    public virtual void Write(StateWriter writer)
    {
        _ballots.Write(writer);
        _proposer.Write(writer);
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public virtual void Read(ref StateReader reader)
    {
        _ballots.Read(ref reader);
        _proposer.Read(ref reader);
    }

    /// <summary>Writes only the proposer.</summary>
    protected void WriteProposer(StateWriter writer) => _proposer.Write(writer);

    /// <summary>Replaces only the proposer.</summary>
    protected void ReadProposer(ref StateReader reader) => _proposer.Read(ref reader);
}

/// <summary>Reads the register of a <see cref="RegisterWorld"/> without a write.</summary>
/// <param name="configuration">The acceptors and their quorums.</param>
public class RegisterReaderRole(Configuration configuration)
{
    private RegisterReader _reader = new(configuration);

    /// <summary>The ballot of the value.</summary>
    public Ballot ValueBallot => _reader.ValueBallot;

    /// <summary>The highest value that was reported.</summary>
    public Value? Value => _reader.Value;

    /// <summary>Whether a phase-1 quorum has answered.</summary>
    protected bool HasQuorum => _reader.HasQuorum;

    /// <summary>Begins a new read.</summary>
    public void Begin() => _reader = new RegisterReader(configuration);

    /// <summary>Receives an answer.</summary>
    public virtual ReadProgress Step(in Report report) => _reader.Step(report);

    /// <summary>Writes the state as canonical bytes.</summary>
    public void Write(StateWriter writer) => _reader.Write(writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader) => _reader.Read(ref reader);
}

/// <summary>Removes the register of a <see cref="RegisterWorld"/> after it was deleted.</summary>
/// <param name="configuration">The acceptors and their quorums.</param>
/// <param name="proposers">The nodes that change the register.</param>
public class RegisterCollector(Configuration configuration, IReadOnlyList<NodeId> proposers)
{
    private TombstoneCollection _collection = new(configuration, proposers, Ballot.None);

    /// <summary>The ballot of the tombstone; <see cref="Ballot.None"/> if no collection is in progress.</summary>
    public Ballot Tombstone => _collection.Tombstone;

    /// <summary>What the collection waits for.</summary>
    public CollectionPhase Phase => _collection.Phase;

    /// <summary>The nodes that change the register.</summary>
    protected IReadOnlyList<NodeId> Proposers => proposers;

    /// <summary>Begins a collection, or ends it with <see cref="Ballot.None"/>.</summary>
    public void Begin(Ballot tombstone) => _collection = new TombstoneCollection(configuration, proposers, tombstone);

    /// <summary>Receives the answer of an acceptor.</summary>
    public virtual void Step(in Report report) => _collection.Step(report);

    /// <summary>Receives the answer of a node.</summary>
    public void Step(in Settled settled) => _collection.Step(settled);

    /// <summary>Writes the state as canonical bytes.</summary>
    public void Write(StateWriter writer) => _collection.Write(writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader) => _collection.Read(ref reader);
}
