using Synod.Simulator.Slices;
using Synod.Simulator.Tree;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds that run the code of a client protocol, without its sockets.</summary>
internal static class ApiWorlds
{
    public static WorldKind Slices { get; } = new("slices", "Calls of etcd's API that read in slices", RunSlices)
    {
        Batch = new(1, 10),
    };

    public static WorldKind Tree { get; } = new("tree", "Sessions and watches of ZooKeeper clients", RunTree)
    {
        Batch = new(1, 6),
    };

    private static SeedResult RunSlices(SeedRun run)
    {
        var world = new SliceWorld(run.Seed);
        run.Follow(world.World.Scheduler);
        var violations = world.Run();
        var all = world.Interruptions;
        return SeedResult.Of(world.World.Scheduler, violations,
        [
            new("a call is answered", world.Answers),
            .. Enum.GetValues<CallKind>().Select(call => new Situation(
                $"a write interrupts a call: {call}", all.Count(each => each == (call, Interruption.Write)))),
            .. Enum.GetValues<Interruption>().Select(by => new Situation(
                $"a call is interrupted: {by}", all.Count(each => each.By == by))),
        ]);
    }

    private static SeedResult RunTree(SeedRun run)
    {
        var world = new TreeWorld(run.Seed, isSlow: run.Seed % 7 > 3);
        run.Follow(world.World.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(world.World.Scheduler, violations,
        [
            new("a request is answered", world.Replies),
            new("a session expires", world.Expiries),
            new("a request is answered while a command pauses", world.RepliesInPauses),
            new(
                "a write falls between two slices of a list",
                world.Lists.Interruptions.Count(static by => by == ListInterruption.Write)),
        ]);
    }
}
