using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Drains and priorities. All times are simulated.</summary>
[Trait("Category", "Slow")]
public sealed class DrainTests
{
    [Fact]
    public void A_drain_moves_all_leaders_and_clients_until_it_is_undone() => Run(async cluster =>
    {
        var member = cluster.Members[2];
        var health = cluster.Members[0].Process!.Life.Health;
        Assert.Equal([member], cluster.Leaders);

        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(member));
        Assert.Equal([cluster.Members[1]], cluster.Leaders);
        Assert.False(cluster.IsOffered(member));
        Assert.False(RelayOf(member).TakesClients);
        Assert.Equal(0, (await health.ProveAsync()).FailuresTolerated);
        Assert.Equal("drained", Assert.Single(health.Weaknesses).Cause);

        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(member, isUndo: true));
        await cluster.PassAsync(8);
        Assert.Equal([member], cluster.Leaders);
        Assert.True(cluster.IsOffered(member));
        Assert.Equal(1, (await health.ProveAsync()).FailuresTolerated);
    }, PreferLater);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Drains_at_once_leave_a_majority(int members) => Run(async cluster =>
    {
        for (var apart = 0; apart < 40; apart += 13)
        {
            var results = await Task.WhenAll(cluster.Members.Select(async member =>
            {
                await cluster.World.Routines.DelayAsync(apart * member.Index);
                return await cluster.DrainAsync(member);
            }));
            Assert.Equal(members / 2, results.Count(static result => result == DrainResult.Done));
            await Task.WhenAll(cluster.Members.Select(member => cluster.DrainAsync(member, isUndo: true)));
        }
    }, members: members);

    [Fact]
    public void Beside_an_idle_disk_that_hangs_only_its_own_member_may_stop() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var faulty = cluster.Members.Except(cluster.Leaders).First();
        faulty.Conditions.StalledUntil = cluster.World.Scheduler.Now + TimeSpan.FromMinutes(5);

        Assert.Equal(DrainResult.Needed, await cluster.DrainAsync(leader));
        Assert.Equal(leader, cluster.Leader);
        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(faulty));
    });

    [Fact]
    public void A_restart_ends_a_drain() => Run(async cluster =>
    {
        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(cluster.Members[2]));
        cluster.Members[2].Crash(losesPower: false, TimeSpan.FromSeconds(8));
        Assert.Equal(DrainResult.Needed, await cluster.DrainAsync(cluster.Members[1]));

        await cluster.Tools.ReadyAsync(cluster.Members);

        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(cluster.Members[1]));
    });

    [Fact]
    public void A_drained_member_still_votes() => Run(async cluster =>
    {
        Assert.Equal(DrainResult.Done, await cluster.DrainAsync(cluster.Members[0]));
        cluster.Leader.Stop();
        await cluster.PassAsync(3);

        Assert.Equal(1, await cluster.LoadAsync(() => cluster.Members[0], StoreName.Keys, 100, seconds: 1));
        Assert.NotEqual(cluster.Members[0], cluster.Leader);
    });

    [Fact]
    public void A_flapping_favourite_causes_few_elections_and_the_last_resort_never_leads() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        for (var round = 0; round < 8; round++)
        {
            cluster.Members[2].Crash(losesPower: round % 2 == 0, TimeSpan.FromSeconds(3));
            await cluster.PassAsync(2.5);
            Assert.Equal([cluster.Members[1]], cluster.Leaders);
            await cluster.PassAsync(15);
        }
        Assert.InRange(cluster.Elections - elections, 3, 5);

        await cluster.PassAsync(20);
        Assert.Equal([cluster.Members[2]], cluster.Leaders);
    }, PreferLater);

    [Fact]
    public void A_favourite_without_its_proof_does_not_get_the_leadership_back() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        cluster.World.Network.Forge = static (_, to, _, frame) => to == 2 && frame.Length > 1400 ? null : frame;

        await cluster.LoadAsync(() => cluster.Members[0], StoreName.Keys, 3000, seconds: 3);
        await cluster.PassAsync(40);

        Assert.Equal([cluster.Members[1]], cluster.Leaders);
        Assert.Equal(elections + 1, cluster.Elections);
    }, PreferLater);

    private static void PreferLater(NodeMachine machine) =>
        machine.Settings = machine.Settings with { LeaderPriority = (byte)machine.Index };
}
