using Synod.Simulation.Clients;
using Synod.Simulation.Disk;
using Synod.Simulation.Faults;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>
/// Two groups in the same processes, over the same links: each has its own log, disks, clients and judges.
/// </summary>
public sealed class GroupTests
{
    private static readonly ulong Seeds = (ulong)TestSeeds.Number("SYNOD_SEEDS", 6);

    [Fact]
    [Trait("Category", "Slow")]
    public void Random_faults_show_nothing_wrong_in_either_of_two_groups()
    {
        for (var seed = 1ul; seed <= Seeds; seed++)
        {
            var options = RandomWorld.AverageOptionsOf(seed) with { Nodes = 3, FaultyBootstrap = false };
            var first = new World(options);
            var second = new World(
                RandomWorld.AverageOptionsOf(seed + 1000) with
                {
                    Nodes = 3,
                    FaultyBootstrap = false,
                    // Processes and links fail with those of the first group.
                    Faults = FaultMix.None with { Disks = true },
                },
                first);
            Run(seed, first, second, options.Chaos);
            Assert.True(
                first.Violations.Count == 0,
                $"seed {seed}, first group: {string.Join(Environment.NewLine, first.Violations)}");
            Assert.True(
                second.Violations.Count == 0,
                $"seed {seed}, second group: {string.Join(Environment.NewLine, second.Violations)}");
        }
    }

    [Fact]
    public void A_group_whose_disks_stall_or_fail_leaves_the_other_alone()
    {
        var first = new World(new WorldOptions { Seed = 7, Faults = FaultMix.None });
        var second = new World(new WorldOptions { Seed = 8, Faults = FaultMix.None }, first);
        Assert.True(first.Form(), first.Describe());
        Assert.True(second.Form(), second.Describe());
        second.Machines[0].Disk.NextFault = DiskFault.SyncFails;
        second.Machines[1].Disk.StalledUntil = second.Scheduler.Now + TimeSpan.FromSeconds(60);
        Scenario.AssertPut(first, Scenario.LeaderOf(first), TimeSpan.FromSeconds(1));
        var refused = new Probe(second, second.Machines[2], OperationKind.Put);
        Assert.False(second.Until(TimeSpan.FromSeconds(3), refused.IsDone));
        Assert.NotNull(second.Machines[0].Life!.Node!.Fault);
        Assert.All(first.Machines, machine => Assert.True(machine.IsWell));
        Scenario.AssertPut(first, first.Machines[0], TimeSpan.FromSeconds(1));
        second.Machines[1].Disk.StalledUntil = second.Scheduler.Now;
        second.Machines[0].Kill();
        second.Machines[0].Boot(); // Only the group starts again; the process goes on.
        Assert.True(second.Until(TimeSpan.FromSeconds(10), refused.IsDone), second.Describe());
    }

    [Fact]
    public void A_group_that_lost_its_directory_is_refilled_while_the_other_goes_on()
    {
        var first = new World(new WorldOptions { Seed = 9, Faults = FaultMix.None });
        var second = new World(new WorldOptions { Seed = 10, Faults = FaultMix.None }, first);
        Assert.True(first.Form() && second.Form());
        second.Machines[2].Kill();
        second.Machines[2].Wipe();
        second.Machines[2].Boot();
        second.Run(TimeSpan.FromSeconds(5));
        Assert.True(second.Members!.Members[2] is { IsVoter: true, Incarnation: 2 }, second.Describe());
        Assert.Null(first.Members);
        Assert.True(first.Machines[2].IsWell);
        Scenario.AssertPut(first, first.Machines[2], TimeSpan.FromSeconds(1));
        Scenario.AssertPut(second, second.Machines[2], TimeSpan.FromSeconds(3));
    }

    private static void Run(ulong seed, World first, World second, TimeSpan chaos)
    {
        Assert.True(first.Form(), $"seed {seed}: {first.Describe()}");
        Assert.True(second.Form(), $"seed {seed}: {second.Describe()}");
        first.StartClients();
        second.StartClients();
        var chance = new Chance(seed ^ 0xFA17);
        var faults = new FaultInjector(first, chance.Fork());
        var disks = new FaultInjector(second, chance.Fork());
        faults.Start();
        disks.Start();
        first.Run(chaos);
        faults.Stop();
        disks.Stop();
        var core = first.Machines.Where(m => !m.WasWiped && !m.HasRotten).Select(m => m.Index).ToList();
        first.Heal(core);
        second.Heal(core);
        first.DemandProgress(RandomWorld.ProgressWithin);
        second.DemandProgress(RandomWorld.ProgressWithin);
        first.Close();
        second.Close();
    }
}
