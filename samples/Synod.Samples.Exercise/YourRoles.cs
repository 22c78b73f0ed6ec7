using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise;

/// <summary>Edit this class. It works with one proposer, but it is not Paxos yet.</summary>
internal sealed class YourRoles : IRoles
{
    public Prepare Begin(NodeId self, ref ProposerState state)
    {
        // What must a proposer forget when it tries again?
        state.Ballot = state.Ballot.NextFor(self, Configuration.FirstIncarnation);
        state.IsCollecting = true;
        return new Prepare(state.Ballot);
    }

    public Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        // May an acceptor promise every ballot? What must the proposer learn from it?
        state = state with { Promised = prepare.Ballot };
        return new Promise(self, prepare.Ballot, AcceptedBallot: Ballot.None, AcceptedValue: null);
    }

    public Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        // Which promises count, and how many are enough? Which value is safe to propose?
        if (!state.IsCollecting)
        {
            return null;
        }
        state.Promises = state.Promises.With(cluster.PlaceOf(promise.From));
        state.IsCollecting = false;
        return new Accept(state.Ballot, state.Value);
    }

    public Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        // What has the acceptor promised?
        state = state with { AcceptedBallot = accept.Ballot, AcceptedValue = accept.Value };
        return new Accepted(self, accept.Ballot, accept.Value);
    }
}
