using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A second fault neither keeps a worse leader, nor causes elections without an end.</summary>
[Trait("Category", "Slow")]
public sealed class SuccessionTests
{
    [Fact]
    public void A_voter_that_does_not_hear_a_stalled_leader_helps_to_replace_it() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var remote = cluster.OtherThan(leader);
        cluster.World.Network[leader.Index, remote.Index].IsCut = true;
        cluster.World.Network[remote.Index, leader.Index].IsCut = true;
        await cluster.PassAsync(5);

        BlockApply(leader, seconds: 300);
        await cluster.PassAsync(5);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void A_leader_with_a_blocked_apply_thread_promises_for_its_successor() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        cluster.OtherThan(leader).Stop();
        await cluster.PassAsync(5);

        BlockApply(leader, seconds: 300);
        await cluster.PassAsync(25);

        Assert.NotEqual(leader, cluster.Leader);
    });

    [Fact]
    public void Short_stalls_do_not_prevent_a_drain() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var stalls = StallAgainAndAgainAsync();

        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(leader));
        await stalls;

        async Task StallAgainAndAgainAsync()
        {
            for (var stall = 0; stall < 20; stall++)
            {
                BlockApply(leader, seconds: 1.35);
                await cluster.PassAsync(1.4);
            }
        }
    });

    [Fact]
    public void A_favourite_that_wins_no_election_causes_few() => Run(
        async cluster =>
        {
            var favourite = cluster.Members[2];
            Assert.Equal(DrainResult.Done, await cluster.DrainAsync(favourite));
            favourite.Conditions.SyncLeast = favourite.Conditions.SyncMost = TimeSpan.FromSeconds(1.2);
            var elections = cluster.Elections;

            Assert.Equal(DrainResult.Done, await cluster.DrainAsync(favourite, isUndo: true));
            await cluster.PassAsync(120);

            Assert.InRange(cluster.Elections - elections, 1, 3);
        },
        static machine => machine.Settings = machine.Settings with { LeaderPriority = (byte)(machine.Index / 2) });

    /// <summary>The write gives the apply actor work.</summary>
    private static void BlockApply(NodeMachine member, double seconds)
    {
        member.AppliesFrom = member.World.Scheduler.Now + TimeSpan.FromSeconds(seconds);
        _ = PlainWrites.WriteAsync(member.Process!.Find(StoreName.Keys)!, "key", new byte[100]);
    }
}
