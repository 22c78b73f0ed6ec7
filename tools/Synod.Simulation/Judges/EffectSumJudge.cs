using Synod.KeyValue;
using Synod.Paxos;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.Judges;

/// <summary>
/// Replicas that have applied the same slots have the same state: effect sum, revision and who keeps the leases.
/// </summary>
internal sealed class EffectSumJudge(Verdicts verdicts)
{
    private readonly record struct Picture(ulong EffectSum, long Revision, Ballot LeaseLeader);

    private readonly Dictionary<ulong, (Picture Picture, string Who)> _seen = [];
    private bool _haveDiffered;

    public void Look(Life life)
    {
        var state = life.Node!.State;
        if (state.AppliedUpTo < state.Machine.DurableUpTo)
        {
            return; // After a restart, a state machine on disk can be ahead of the log.
        }
        var picture = life.KeyValue is null
            ? new Picture(state.Machine.EffectSum, 0, Ballot.None)
            : new Picture(state.Store.EffectSum, state.Store.CurrentRevision, state.Store.LeaseLeader);
        if (!_seen.TryGetValue(state.AppliedUpTo.Number, out var known))
        {
            _seen.Add(state.AppliedUpTo.Number, (picture, life.Name));
        }
        else if (known.Picture != picture && !_haveDiffered)
        {
            _haveDiffered = true; // Everything later differs because of this.
            verdicts.Add("effects", life.KeyValue is null
                ? $"after slot {state.AppliedUpTo}, {life.Name} and {known.Who} have different "
                    + "states: Apply is not deterministic, or a snapshot does not restore the whole state"
                : $"after slot {state.AppliedUpTo} {life.Name} has {picture}, {known.Who} had "
                    + $"{known.Picture}");
        }
    }
}
