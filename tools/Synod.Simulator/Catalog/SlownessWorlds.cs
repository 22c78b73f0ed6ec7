using Synod.Node.Logging;
using Synod.Simulation.WholeNodes.Slowness;

namespace Synod.Simulator.Catalog;

/// <summary>The world in which whole nodes are slow, or have wrong clocks.</summary>
internal static class SlownessWorlds
{
    /// <summary>The batch has one seed for each first ailment.</summary>
    public static WorldKind Slowness { get; } =
        new("slowness", "Disks that hang or crawl, stalled actors and lanes, and wrong clocks", Run)
        {
            Batch = new(1, 9),
            SoakShare = 4,
        };

    private static SeedResult Run(SeedRun run)
    {
        var slowness = new SlownessWorld(run.Seed);
        var world = slowness.World;
        run.Follow(world.Scheduler);
        slowness.Run();
        return NodeWorlds.ResultOf(world, string.Join(", ", slowness.Done),
        [
            Of("a leader's disk hangs", Ailment.LeaderDiskHangs),
            Of("a leader's disk crawls", Ailment.LeaderDiskCrawls),
            Of("a leader applies nothing", Ailment.LeaderAppliesNothing),
            Of("a leader's data lanes stall", Ailment.LeaderLanesStall),
            Of("a follower's disk hangs", Ailment.FollowerDiskHangs),
            Of("all disks are slow", Ailment.AllDisksAreSlow),
            Of("all members apply slowly", Ailment.AllApplySlowly),
            Of("a clock is wrong", Ailment.ClockIsWrong),
            Of("a clock is nearly right, and its reports are late", Ailment.ClockIsNearlyRight),
            new("a better voter replaces a leader", world.TimesLogged(nameof(SlownessLog.ReplacingLeader))),
            new("a renewal is answered beside a slow member", slowness.Holders.Renewed),
            new("a dead holder's lock is freed beside a slow member", slowness.Holders.Freed),
        ]);

        Situation Of(string name, Ailment ailment) => new(name, slowness.Done.Count(done => done == ailment));
    }
}
