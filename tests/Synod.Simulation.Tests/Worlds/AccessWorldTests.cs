using Synod.Node.Settings;
using Synod.Simulator.Catalog;
using Synod.Simulator.Users;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes with users, revoked certificates, and no setting for the founding.</summary>
[Trait("Category", "Slow")]
public sealed class AccessWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Only_users_with_the_right_are_served_and_no_revocation_is_lost() =>
        TestSeeds.RunBatch(AccessWorlds.Users, output);

    [Fact]
    public void Founders_that_start_first_with_empty_disks_found_no_second_cluster() =>
        TestSeeds.RunBatch(AccessWorlds.Founding, output);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_other_machines_can_now_reach_stops_and_leaves_its_cluster_open(bool isWiped)
    {
        var access = new AccessWorld(1);
        var (world, tools) = (access.World, access.World.Operator.Tools);
        world.Options.HasClientPorts = false;

        access.Run(async () =>
        {
            await tools.FoundAsync();
            var member = tools.Members[0];
            member.Stop();
            if (isWiped)
            {
                member.Wipe();
            }
            member.Disk.IsSuspect = true;
            world.Options.HasClientPorts = true;
            tools.Start(member);
            await tools.UntilAsync(static () => "it goes on", () => member.LastStop == ExposureRule.ClusterIsOpenText);
        });

        Assert.Empty(world.Violations);
        Assert.All(access.Reachable, static host => Assert.False(host.Keys.AppliedAccess.IsEnabled));
    }

    /// <summary>The code of the host continues on the thread pool, which the simulator must capture.</summary>
    [Fact]
    public void A_seed_with_users_gives_the_same_run_twice()
    {
        var first = AccessWorlds.Users.Run(new SeedRun(1));

        Assert.Empty(first.Violations);
        Assert.Equal(first.TraceHash, AccessWorlds.Users.Run(new SeedRun(1)).TraceHash);
    }
}
