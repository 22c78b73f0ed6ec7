using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Essential;

/// <summary>
/// The acceptor of a <see cref="PaxosWorld"/>. <see cref="EssentialAcceptor"/> is the real one. To see the effect of a
/// rule, explore the world with an implementation that breaks it.
/// </summary>
public interface IAcceptorRole
{
    /// <summary>The complete state in memory. The world detects changes by it.</summary>
    AcceptorState State { get; }

    /// <summary>Phase 1b: receives a Prepare.</summary>
    AfterWrite<AcceptorState, Promise>? Step(in Prepare prepare);

    /// <summary>Phase 2b: receives an Accept.</summary>
    AfterWrite<AcceptorState, Accepted>? Step(in Accept accept);

    /// <summary>Restarts after a crash with the state on disk.</summary>
    void Restart(AcceptorState durable);

    /// <summary>Writes the state in memory as canonical bytes.</summary>
    void Write(StateWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    void Read(ref StateReader reader);
}

/// <summary>The proposer of a <see cref="PaxosWorld"/>. <see cref="EssentialProposer"/> is the real one.</summary>
public interface IProposerRole
{
    /// <summary>The acceptors whose promises are counted. Every promise with an effect must change this set.</summary>
    MemberSet Promises { get; }

    /// <summary>Receives the value that the client wants.</summary>
    Accept? Propose(Value value);

    /// <summary>Phase 1a: starts a ballot.</summary>
    AfterWrite<BallotMark, Prepare> Prepare();

    /// <summary>Phase 2a: receives a Promise.</summary>
    Accept? Step(in Promise promise);

    /// <summary>Restarts after a crash with the mark on disk.</summary>
    void Restart(BallotMark durable);

    /// <summary>Writes the state in memory as canonical bytes.</summary>
    void Write(StateWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    void Read(ref StateReader reader);
}

/// <summary>The real acceptor.</summary>
/// <param name="self">The node of the acceptor.</param>
public class EssentialAcceptor(NodeId self) : IAcceptorRole
{
    private Acceptor _acceptor = new(self, default);

    /// <inheritdoc/>
    public virtual AcceptorState State => _acceptor.State;

    /// <inheritdoc/>
    public virtual AfterWrite<AcceptorState, Promise>? Step(in Prepare prepare) => _acceptor.Step(prepare);

    /// <inheritdoc/>
    public virtual AfterWrite<AcceptorState, Accepted>? Step(in Accept accept) => _acceptor.Step(accept);

    /// <inheritdoc/>
    public virtual void Restart(AcceptorState durable) => _acceptor = new Acceptor(self, durable);

    /// <inheritdoc/>
    public virtual void Write(StateWriter writer) => _acceptor.Write(writer);

    /// <inheritdoc/>
    public virtual void Read(ref StateReader reader) => _acceptor.Read(ref reader);
}

/// <summary>The real proposer, of incarnation 1.</summary>
/// <param name="self">The node of the proposer.</param>
/// <param name="configuration">The acceptors and their quorums.</param>
public class EssentialProposer(NodeId self, Configuration configuration) : IProposerRole
{
    private Proposer _proposer = new(self, 1, configuration, default);

    /// <inheritdoc/>
    public MemberSet Promises => _proposer.Promises;

    /// <inheritdoc cref="Proposer.Value"/>
    public Value? Value => _proposer.Value;

    /// <inheritdoc/>
    public virtual Accept? Propose(Value value) => _proposer.Propose(value);

    /// <inheritdoc/>
    public virtual AfterWrite<BallotMark, Prepare> Prepare() => _proposer.Prepare();

    /// <inheritdoc/>
    public virtual Accept? Step(in Promise promise) => _proposer.Step(promise);

    /// <inheritdoc/>
    public virtual void Restart(BallotMark durable) => _proposer = new Proposer(self, 1, configuration, durable);

    /// <inheritdoc/>
    public void Write(StateWriter writer) => _proposer.Write(writer);

    /// <inheritdoc/>
    public void Read(ref StateReader reader) => _proposer.Read(ref reader);
}
