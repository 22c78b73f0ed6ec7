using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Samples.Exercise;

namespace Synod.Samples.Tests.Answers;

/// <summary>The solution, of which an answer replaces some steps.</summary>
internal abstract class Answer : IRoles
{
    private readonly Solution _solution = new();

    public virtual Prepare Begin(NodeId self, ref ProposerState state) => _solution.Begin(self, ref state);

    public virtual Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare) =>
        _solution.OnPrepare(self, ref state, prepare);

    public virtual Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise) =>
        _solution.OnPromise(cluster, ref state, promise);

    public virtual Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept) =>
        _solution.OnAccept(self, ref state, accept);
}

/// <summary>The solution without its check for a repeated promise.</summary>
internal sealed class ReadsRepeatedPromises : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        if (state.IsCollecting && promise.Ballot == state.Ballot)
        {
            state.Promises = MemberSet.Empty.With(cluster.PlaceOf(promise.From)).ComplementIn(state.Promises);
        }
        return base.OnPromise(cluster, ref state, promise);
    }
}

/// <summary>Sends every message again, and accepts only the very ballot that it has promised.</summary>
internal sealed class RepeatsMessages : Answer
{
    private bool _mayRepeat;

    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        if (_mayRepeat)
        {
            _mayRepeat = false;
            return new Prepare(state.Ballot);
        }
        _mayRepeat = true;
        return base.Begin(self, ref state);
    }

    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        state = state with { Promised = Ballot.Max(state.Promised, prepare.Ballot) };
        var promise = new Promise(self, prepare.Ballot, state.AcceptedBallot, state.AcceptedValue);
        return prepare.Ballot == state.Promised ? promise : null;
    }

    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        base.OnPromise(cluster, ref state, promise);
        return state.Promises.Count >= 2 ? new Accept(state.Ballot, state.Value) : null;
    }

    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (accept.Ballot != state.Promised)
        {
            return null;
        }
        return base.OnAccept(self, ref state, accept);
    }
}

/// <summary>Refuses with a promise of the higher ballot, which the proposer then exceeds.</summary>
internal sealed class SendsRefusals : Answer
{
    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        var promise = base.OnPrepare(self, ref state, prepare);
        return promise ?? new Promise(NodeId.None, state.Promised, Ballot.None, null);
    }

    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        if (promise.From != NodeId.None)
        {
            return base.OnPromise(cluster, ref state, promise);
        }
        if (promise.Ballot > state.Ballot)
        {
            state = new ProposerState { Ballot = promise.Ballot, Value = state.Value };
        }
        return null;
    }
}

/// <summary>Keeps whole promises in a field, and selects the value at the end. Its rounds have gaps.</summary>
internal sealed class CollectsInFields : Answer
{
    private readonly Dictionary<Ballot, Dictionary<NodeId, Promise>> _open = [];

    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        state.Ballot = new Ballot(state.Ballot.Round + (100 * self.Number), self, 7);
        _open.Add(state.Ballot, []);
        return new Prepare(state.Ballot);
    }

    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        if (!_open.TryGetValue(promise.Ballot, out var promises))
        {
            return null;
        }
        promises[promise.From] = promise;
        if (promises.Count <= cluster.Voters.Count / 2)
        {
            return null;
        }
        _open.Remove(promise.Ballot);
        var highest = promises.Values.MaxBy(each => each.AcceptedBallot);
        return new Accept(promise.Ballot, highest.AcceptedValue ?? state.Value);
    }
}

/// <summary>Does not store an acceptance as a promise, but compares with both ballots.</summary>
internal sealed class KeepsBallotsApart : Answer
{
    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        if (prepare.Ballot < state.AcceptedBallot)
        {
            return null;
        }
        return base.OnPrepare(self, ref state, prepare);
    }

    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (accept.Ballot >= state.Promised && accept.Ballot > state.AcceptedBallot)
        {
            state = state with { AcceptedBallot = accept.Ballot, AcceptedValue = accept.Value };
        }
        return state.AcceptedValue is { } value ? new Accepted(self, state.AcceptedBallot, value) : null;
    }
}

/// <summary>Counts all promises in a spare part of its state, which therefore has no bound.</summary>
internal sealed class HasEndlessStates : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        var count = state.HighestAccepted.Incarnation + 1;
        var accept = base.OnPromise(cluster, ref state, promise);
        state.HighestAccepted = state.HighestAccepted with { Incarnation = count };
        return accept;
    }
}

internal sealed class RefusesByThrowing : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        var promised = state.Promised;
        state = new AcceptorState(accept.Ballot, accept.Ballot, accept.Value);
        ArgumentOutOfRangeException.ThrowIfLessThan(accept.Ballot, promised);
        return new Accepted(self, accept.Ballot, accept.Value);
    }
}

internal sealed class UsesTheLibrary : IRoles
{
    private Proposer? _proposer;

    public Prepare Begin(NodeId self, ref ProposerState state)
    {
        _proposer = new Proposer(self, 1, Configuration.OfMajority(3), new BallotMark(state.Ballot));
        _proposer.Propose(state.Value);
        state.Ballot = _proposer.Prepare().Record.Ballot;
        return new Prepare(state.Ballot);
    }

    public Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare) =>
        Store(new Acceptor(self, state).Step(prepare), ref state);

    public Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise) =>
        _proposer?.Step(promise);

    public Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept) =>
        Store(new Acceptor(self, state).Step(accept), ref state);

    private static T? Store<T>(AfterWrite<AcceptorState, T>? answer, ref AcceptorState state)
        where T : struct
    {
        if (answer is not { } waiting)
        {
            return null;
        }
        state = waiting.Record;
        waiting.TryRelease(state, out var message);
        return message;
    }
}
