using Synod.Simulation.WholeNodes.Remedies;

namespace Synod.Simulator.Catalog;

/// <summary>The world that judges the advice of <c>synod check</c>.</summary>
internal static class RemedyWorlds
{
    public static WorldKind Remedies { get; } =
        new("remedies", "An operator obeys synod check under partitions", static run => Run(run))
        {
            Batch = new(1, 12),
            SoakShare = 2,
        };

    public static SeedResult Run(SeedRun run, RemedyBug bug = RemedyBug.None)
    {
        var remedies = new RemedyWorld(run.Seed, bug);
        run.Follow(remedies.World.Scheduler);
        remedies.Run();
        return NodeWorlds.ResultOf(remedies.World, "",
        [
            new("a member is cut off", remedies.CutOffs),
            new("two members lack their link", remedies.MissingLinks),
            new("a drain is refused", remedies.Operator.DrainsRefused),
            new("a lost member is replaced", remedies.Operator.Replaced),
        ]);
    }
}
