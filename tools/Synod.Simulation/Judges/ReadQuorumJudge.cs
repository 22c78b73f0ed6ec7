using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Clients;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Judges;

/// <summary>
/// A linearizable read rests on members of every quorum that have confirmed a leader after its call. A read without
/// them shows an old value only if another leader has just written that key.
/// </summary>
internal sealed class ReadQuorumJudge(Verdicts verdicts, World world)
{
    /// <summary>By machine: the last operation that was called before its last confirmation.</summary>
    private readonly ulong[] _confirmedUpTo = new ulong[world.Options.Nodes];

    public void Sent(int from, MessageKind kind)
    {
        if (kind is MessageKind.Confirmed or MessageKind.ReadIndex or MessageKind.ReadIndexed)
        {
            _confirmedUpTo[from] = (ulong)world.History.Operations.Count;
        }
    }

    public void Answered(Operation operation)
    {
        // After a change of members, the judge does not know which configuration has served a read.
        if (operation.Kind != OperationKind.Get || world.Members is not null)
        {
            return;
        }
        var configuration = operation.Life.Node!.Configuration;
        var confirming = MemberSet.Empty;
        foreach (var (place, voter) in configuration.Voters.Index())
        {
            if (voter == operation.Life.Machine.Id || _confirmedUpTo[voter.Number - 1] >= operation.Number)
            {
                confirming = confirming.With(place);
            }
        }
        if (!configuration.Quorums.MeetsEveryPhase1Quorum(confirming))
        {
            verdicts.Add("reads", $"only {confirming.Count} voters have confirmed a leader during {operation}");
        }
    }
}
