using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Samples.Exercise;

namespace Synod.Samples.Tests.Answers;

internal sealed class NeverAccepts : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        return null;
    }
}

internal sealed class WaitsForAllAcceptors : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        var accept = base.OnPromise(cluster, ref state, promise);
        if (accept is null || state.Promises.Count == cluster.Voters.Count)
        {
            return accept;
        }
        state.IsCollecting = true;
        return null;
    }
}

internal sealed class NeedsTheLastAcceptor : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        if (promise.From == cluster.Voters[0])
        {
            return null;
        }
        return base.OnPromise(cluster, ref state, promise);
    }
}

internal sealed class AcceptsOnlyOnce : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (state.AcceptedValue is not null)
        {
            return null;
        }
        return base.OnAccept(self, ref state, accept);
    }
}

internal sealed class AcceptsOnlyOneValue : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (state.AcceptedValue is { } value && value != accept.Value)
        {
            return null;
        }
        return base.OnAccept(self, ref state, accept);
    }
}

internal sealed class RefusesThePromisedBallot : Answer
{
    public override Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (accept.Ballot <= state.Promised)
        {
            return null;
        }
        return base.OnAccept(self, ref state, accept);
    }
}

internal sealed class NeverRaisesItsBallot : Answer
{
    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        state.Ballot = Ballot.None;
        return base.Begin(self, ref state);
    }
}

internal sealed class GivesUpAfterCrash : Answer
{
    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        if (!state.Ballot.IsNone && !state.IsCollecting && state.Promises.Count == 0)
        {
            return new Prepare(state.Ballot);
        }
        return base.Begin(self, ref state);
    }
}

internal sealed class ProposesAConstant : Answer
{
    public override Prepare Begin(NodeId self, ref ProposerState state)
    {
        state.Value = Value.FromText("a");
        return base.Begin(self, ref state);
    }
}

internal sealed class ThrowsAtEmptyPromise : Answer
{
    public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        state.Value = promise.AcceptedValue!.Value;
        return base.OnPromise(cluster, ref state, promise);
    }
}
