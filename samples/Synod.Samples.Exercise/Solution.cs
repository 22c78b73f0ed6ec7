using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise;

/// <summary>One correct answer. Read it last.</summary>
internal sealed class Solution : IRoles
{
    public Prepare Begin(NodeId self, ref ProposerState state)
    {
        state.Ballot = state.Ballot.NextFor(self, Configuration.FirstIncarnation);
        state.IsCollecting = true;
        state.Promises = MemberSet.Empty; // They were given for another ballot.
        return new Prepare(state.Ballot);
    }

    public Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
    {
        if (prepare.Ballot <= state.Promised)
        {
            return null;
        }
        state = state with { Promised = prepare.Ballot };
        return new Promise(self, prepare.Ballot, state.AcceptedBallot, state.AcceptedValue);
    }

    public Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
    {
        var place = cluster.PlaceOf(promise.From);
        if (!state.IsCollecting || promise.Ballot != state.Ballot || state.Promises.Contains(place))
        {
            return null;
        }
        state.Promises = state.Promises.With(place);
        if (promise.AcceptedValue is { } value && promise.AcceptedBallot > state.HighestAccepted)
        {
            // This value may already be chosen.
            state.HighestAccepted = promise.AcceptedBallot;
            state.Value = value;
        }
        if (!cluster.Quorums.IsPhase1Quorum(state.Promises))
        {
            return null;
        }
        state.IsCollecting = false; // Otherwise a late promise could give this ballot a second value.
        return new Accept(state.Ballot, state.Value);
    }

    public Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
    {
        if (accept.Ballot < state.Promised)
        {
            return null;
        }
        // An acceptance is also a promise. Otherwise a lower ballot could overwrite it.
        state = new AcceptorState(accept.Ballot, accept.Ballot, accept.Value);
        return new Accepted(self, accept.Ballot, accept.Value);
    }
}
