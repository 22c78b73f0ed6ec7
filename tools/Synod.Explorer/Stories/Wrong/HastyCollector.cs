using Synod.Explorer.Registers;
using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Stories.Wrong;

/// <summary>Removes a register although some acceptors do not hold the tombstone.</summary>
internal sealed class HastyCollector(Configuration configuration, IReadOnlyList<NodeId> proposers)
    : RegisterCollector(configuration, proposers)
{
    public override void Step(in Report report) => base.Step(report with { AcceptedBallot = Tombstone });
}
