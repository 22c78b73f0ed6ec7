using Synod.Node.Logging;
using Synod.Simulator.RequestIds;

namespace Synod.Simulator.Catalog;

internal static class TypedWorlds
{
    public static WorldKind RequestIds { get; } =
        new("request-ids", "Payments with request ids across a restart of all nodes and a restore", Run)
        {
            Batch = new(1, 4),
        };

    private static SeedResult Run(SeedRun run)
    {
        var world = new RequestIdWorld(run.Seed);
        run.Follow(world.Nodes.Scheduler);
        var violations = world.Run();
        return SeedResult.Of(world.Nodes.Scheduler, violations,
        [
            new("a peer's snapshot is installed", world.Nodes.TimesLogged(nameof(NodeLog.SnapshotInstalled))),
            .. Enum.GetValues<IdSituation>().Select(each => new Situation($"{each}", world.Payers.CountOf(each))),
        ]);
    }
}
