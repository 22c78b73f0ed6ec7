using Synod.Paxos.Drivers;
using Synod.Simulation.Library;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds of programs that use only the package Synod.Paxos.</summary>
internal static class LibraryWorlds
{
    public static WorldKind Log { get; } =
        new("library-log", "The library's driver of a log", static run => Run(run, isRegister: false))
        {
            Batch = new(1, 20),
        };

    public static WorldKind Register { get; } =
        new("library-register", "The library's driver of a register", static run => Run(run, isRegister: true))
        {
            Batch = new(1, 20),
        };

    private static SeedResult Run(SeedRun run, bool isRegister)
    {
        var world = new DriverWorld(run.Seed, isRegister);
        run.Follow(world.Scheduler);
        world.Run();
        List<Situation> situations =
        [
            new("a request is done", world.Lists.CountOf(OutcomeKind.Done), PerSeedMin: 50),
            new("a request is not done", world.Lists.CountOf(OutcomeKind.NotDone)),
            new("a write with an unknown outcome takes effect", world.Lists.UnknownButDone),
            new("a snapshot replaces the records", world.Hosts.Sum(static host => host.Store.Snapshots)),
            new("a failed write stops a member", world.Hosts.Sum(static host => host.FailedWrites)),
            new("a failed write survives a restart", world.Hosts.Sum(static host => host.Store.SurvivingWrites)),
        ];
        if (!isRegister)
        {
            situations.Add(new("a snapshot is installed", world.Hosts.Sum(static host => host.InstalledSnapshots)));
            situations.Add(new("a snapshot is sent in several pieces", world.LaterPieces));
        }
        return SeedResult.Of(world.Scheduler, world.Verdicts.All, situations);
    }
}
