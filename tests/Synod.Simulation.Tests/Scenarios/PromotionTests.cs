using Synod.Engine.Lifecycle;
using Synod.Simulation.Disk;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A member that has just got its vote is ready only when that vote outlasts a power failure.</summary>
public sealed class PromotionTests
{
    /// <summary>The store that promotes last decides the readiness: the group if there is one, else the keys.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_voter_may_fail_in_a_power_failure_as_soon_as_a_new_one_is_ready(bool hasGroup, bool isRefill) =>
        Run(1, hasGroup ? [NodeWorld.Group] : [], founders: isRefill ? 3 : 2, script: async (world, tools) =>
        {
            await tools.RestClientsAsync();
            foreach (var machine in world.Machines)
            {
                machine.Conditions.SyncLeast = TimeSpan.FromMilliseconds(100);
                machine.Conditions.SyncMost = TimeSpan.FromMilliseconds(100);
            }
            var promoted = world.Machines[2];
            if (isRefill)
            {
                promoted.Stop();
                promoted.Wipe();
                promoted.Settings = tools.AsExisting(promoted);
                tools.Start(promoted);
            }
            else
            {
                await tools.AddAsync();
            }
            await tools.ReadyAsync(promoted);

            foreach (var member in tools.Members)
            {
                foreach (var store in world.Stores.Append(StoreName.Keys))
                {
                    member.Disk[store].Torn = TornWrite.Nothing;
                }
                member.Crash(losesPower: true, TimeSpan.FromSeconds(1));
            }
            tools.Members[0].Stop();

            world.Clients.Rest = false;
            await tools.ProgressAsync();
            await tools.AuditAsync(promoted);
        });
}
