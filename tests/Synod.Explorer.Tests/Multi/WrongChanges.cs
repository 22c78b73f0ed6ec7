using Synod.Explorer.Multi;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Tests.Multi;

// Each class here is the real replica with one broken rule of changes. The worlds have the voters 1 and 2.

/// <summary>Counts the vote of the new voter 3 already for the decree that promotes it.</summary>
internal sealed class OneSlotEarlyReplica(NodeId self, Configuration first) : ReplicaRole(self, first, new())
{
    private static readonly Slot SlotOfChange = new(2);

    public override void Step(LogMessage message, ReplicaOutput output) => base.Step(
        message.From.Number == 3 && message.Accepted.Last == SlotOfChange ? message with { From = new(2) } : message,
        output);
}

/// <summary>Counts the votes of learners in the new configuration.</summary>
internal sealed class CountsLearnersReplica(NodeId self, Configuration first) : ReplicaRole(self, first, new())
{
    public override void Propose(Configuration after, ReplicaOutput output) => base.Propose(
        new Configuration(after.Number, after.Members, QuorumSystem.Majority(after.Members.Count)), output);
}

/// <summary>Leaves a removed node its vote.</summary>
internal sealed class KeepsRemovedVoterReplica(NodeId self, Configuration first) : ReplicaRole(self, first, new())
{
    public override void Propose(Configuration after, ReplicaOutput output) => base.Propose(
        new Configuration(after.Number, Replica.Configuration.Voters, Replica.Configuration.Quorums), output);
}

/// <summary>Takes the place of its earlier incarnation in the old configuration.</summary>
internal sealed class IgnoresIncarnationReplica(NodeId self, Configuration first) : ReplicaRole(self, first, new())
{
    public override void Join(uint incarnation) => base.Join(Configuration.FirstIncarnation);
}
