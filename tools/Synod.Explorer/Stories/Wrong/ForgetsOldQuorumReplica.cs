using Synod.Explorer.Multi;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Stories.Wrong;

/// <summary>Node 2 completes phase 1 alone, because it is a quorum of the new members.</summary>
internal sealed class ForgetsOldQuorumReplica(NodeId self, Configuration first) : ReplicaRole(self, first, new())
{
    public override void Campaign(ReplicaOutput output)
    {
        base.Campaign(output);
        var next = Replica.ChosenUpTo.Next;
        var empty = new Promise(Replica.Promised, next, next, Last: true, Replica.ChosenUpTo, []);
        Step(new LogMessage(MessageKind.Promise, new(1), Replica.Self) { Promise = empty }, output);
    }
}
