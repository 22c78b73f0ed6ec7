using Synod.Explorer.Essential;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise;

/// <summary>Lets the explorer run, save and restore the student's acceptor.</summary>
internal sealed class ExploredAcceptor(IRoles roles, NodeId self) : IAcceptorRole
{
    private AcceptorState _state;

    public AcceptorState State => _state;

    public AfterWrite<AcceptorState, Promise>? Step(in Prepare prepare) =>
        Answer(roles.OnPrepare(self, ref _state, prepare));

    public AfterWrite<AcceptorState, Accepted>? Step(in Accept accept) =>
        Answer(roles.OnAccept(self, ref _state, accept));

    public void Restart(AcceptorState durable) => _state = durable;

    public void Write(StateWriter writer) => _state.Write(writer);

    public void Read(ref StateReader reader) => _state = AcceptorState.Read(ref reader);

    private AfterWrite<AcceptorState, T>? Answer<T>(T? answer)
        where T : struct
    {
        Check.That(
            _state.AcceptedBallot.IsNone != _state.AcceptedValue.HasValue,
            "an acceptor stores AcceptedBallot and AcceptedValue together");
        return answer is { } message ? new(_state, message) : null;
    }
}

/// <summary>Lets the explorer run, save and restore the student's proposer.</summary>
internal sealed class ExploredProposer(IRoles roles, NodeId self, Configuration cluster) : IProposerRole
{
    private ProposerState _state;

    public MemberSet Promises => _state.Promises;

    public Accept? Propose(Value value)
    {
        _state.Value = value;
        return null;
    }

    public AfterWrite<BallotMark, Prepare> Prepare()
    {
        var prepare = roles.Begin(self, ref _state);
        return new(new BallotMark(_state.Ballot), prepare);
    }

    public Accept? Step(in Promise promise)
    {
        var before = _state;
        var accept = roles.OnPromise(cluster, ref _state, promise);
        // The explorer would overlook any other change.
        Check.That(
            accept is not null || _state == before || _state.Promises != before.Promises,
            "a promise changes the proposer only if it adds an acceptor to Promises; ignore a repeated one");
        return accept;
    }

    public void Restart(BallotMark durable) => _state = new ProposerState { Ballot = durable.Ballot };

    public void Write(StateWriter writer)
    {
        writer.Write(_state.Ballot);
        writer.Write(_state.Value);
        writer.Write(_state.IsCollecting);
        writer.Write(_state.Promises);
        writer.Write(_state.HighestAccepted);
    }

    public void Read(ref StateReader reader) => _state = new ProposerState(
        reader.ReadBallot(), reader.ReadValue(), reader.ReadBool(), reader.ReadMemberSet(), reader.ReadBallot());
}
