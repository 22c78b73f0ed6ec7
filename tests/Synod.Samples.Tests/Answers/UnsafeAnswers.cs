using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Samples.Exercise;

namespace Synod.Samples.Tests.Answers;

internal sealed class IgnoresReportedValues : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        promise = promise with { AcceptedValue = null };
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class BreaksPromise : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        state = state with { Promised = Ballot.None };
        return base.OnAccept(self, ref state, accept);
    }
}

internal sealed class PromisesEveryBallot : Answer
{
    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        state = state with { Promised = Ballot.None };
        return base.OnPrepare(self, ref state, prepare);
    }
}

internal sealed class KeepsOldPromises : Answer
{
    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        var promises = state.Promises;
        var prepare = base.Begin(self, ref state);
        state.Promises = promises;
        return prepare;
    }

    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        // The acceptor may be in the set from an earlier ballot.
        return new ReadsRepeatedPromises().OnPromise(cluster, ref state, promise);
    }
}

internal sealed class CountsOtherBallots : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        promise = promise with { Ballot = state.Ballot };
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class CountsMessages : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        promise = promise with { From = cluster.Voters[state.Promises.Count] };
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class AdoptsLastValue : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        state.HighestAccepted = Ballot.None;
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class ComparesOnlyRounds : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        if (promise.AcceptedBallot.Round == state.HighestAccepted.Round)
        {
            promise = promise with { AcceptedValue = null };
        }
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class AcceptsWithoutPromising : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        var promised = state.Promised;
        var accepted = base.OnAccept(self, ref state, accept);
        state = state with { Promised = promised };
        return accepted;
    }
}

internal sealed class KeepsFirstBallotOfValue : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        var before = state;
        var accepted = base.OnAccept(self, ref state, accept);
        if (before.AcceptedValue == state.AcceptedValue)
        {
            state = state with { AcceptedBallot = before.AcceptedBallot };
        }
        return accepted;
    }
}

internal sealed class ReportsPromiseAsAccepted : Answer
{
    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        var promised = state.Promised;
        var answer = base.OnPrepare(self, ref state, prepare);
        return answer is { } promise ? promise with { AcceptedBallot = promised } : null;
    }
}

internal sealed class CollectsAfterAccept : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        state.IsCollecting |= state.Promises.Count > 0;
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class CollectsAfterCrash : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        state.IsCollecting |= state.Promises.Count == 0;
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class ReusesBallotAfterCrash : Answer
{
    private Ballot _last;

    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        state.Ballot = _last;
        var prepare = base.Begin(self, ref state);
        _last = prepare.Ballot;
        return prepare;
    }
}

internal sealed class KeepsPromiseInMemory : Answer
{
    private Ballot _promised;

    public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        _promised = Ballot.Max(_promised, prepare.Ballot);
        return new Promise(self, _promised, state.AcceptedBallot, state.AcceptedValue);
    }

    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (accept.Ballot < _promised)
        {
            return null;
        }
        return base.OnAccept(self, ref state, accept);
    }
}
