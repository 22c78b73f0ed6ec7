using Synod.Engine.Membership;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The script runs in simulated time.

/// <summary>An operator may discard a member when its removal is answered, and a pair needs both voters.</summary>
public sealed class RemovalFromPairTests
{
    [Fact]
    public void A_removal_gets_no_success_while_a_group_without_a_leader_needs_the_member() => LedCluster.Run(
        async cluster =>
        {
            var staying = cluster.Leader;
            var leaving = cluster.OtherThan(staying);
            var board = staying.Process!.Keys.Node.Membership;
            cluster.World.Logged += (_, _) =>
            {
                if (EntryOfLeaving() is { Role: MemberRole.Leaving })
                {
                    leaving.ActorFault = new ActorFault("core", Number: 1) { Hangs = true };
                }
            };

            var isDone = await cluster.Tools.AskAsync(staying.Process, new RemoveMember(EntryOfLeaving()!.PublicId));

            Assert.NotNull(leaving.ActorFault);
            Assert.False(isDone);

            MemberEntry? EntryOfLeaving() => OperatorTools.EntryOf(leaving.Settings.Name, board.List);
        },
        members: 2);
}
