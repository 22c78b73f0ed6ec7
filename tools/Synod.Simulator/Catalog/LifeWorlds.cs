using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Shares;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds that follow a cluster of whole nodes for minutes, with a careful operator.</summary>
internal static class LifeWorlds
{
    /// <summary>The hardships that the product bears for minutes, in any combination.</summary>
    public const Hardships Borne = Hardships.Deployments | Hardships.NewDisks | Hardships.Absence
        | Hardships.Accidents | Hardships.Rot | Hardships.FullDisk | Hardships.LongValues | Hardships.Expiry
        | Hardships.Windows | Hardships.NoSpace | Hardships.SlowBackups | Hardships.Discovery;

    private const Hardships OnSlowLinks =
        Hardships.SlowLinks | Hardships.LongValues | Hardships.NewDisks | Hardships.Absence | Hardships.Expiry;

    public static WorldKind Lives { get; } =
        new("lives", "Deployments, full disks, damage and expiry", static run => RunLife(run, Borne))
        {
            Batch = new(1, 1),
            SoakShare = 12,
        };

    public static WorldKind SlowLives { get; } =
        new("slow-lives", "Long values, new disks and absence on slow links", static run => RunLife(run, OnSlowLinks))
        {
            Batch = new(1, 1),
            SoakShare = 3,
        };

    public static WorldKind ThreeCopies { get; } =
        new("three-copies", "Chunks on three of up to eight members", static run => RunPlaced(run, SizeOf(run.Seed)))
        {
            Batch = new(4, 2),
            SoakShare = 12,
        };

    public static SeedResult RunLife(SeedRun run, Hardships allowed)
    {
        var life = new ClusterLife(run.Seed, allowed);
        var world = life.World;
        run.Follow(world.Scheduler);
        life.Run();
        return NodeWorlds.ResultOf(world, life.Plan,
        [
            new("a lease ends", life.Time.Ended.GetValueOrDefault(StoreName.Keys)),
            new("a register expires", life.Time.Ended.GetValueOrDefault(StoreName.Registers)),
            new("a session expires", life.Time.Ended.GetValueOrDefault(NodeWorld.Tree)),
        ]);
    }

    public static SeedResult RunPlaced(SeedRun run, int members)
    {
        var life = new PlacedLife(run.Seed, members);
        var world = life.World;
        run.Follow(world.Scheduler);
        life.Run();
        return NodeWorlds.ResultOf(world, life.Plan,
        [
            new("the members change", world.TimesLogged(nameof(NodeLog.MembersChanged))),
            new("a write is acknowledged with two copies", life.Cluster.Judge.AcknowledgedWithTwo),
            new("a disk is replaced during a move", life.Cluster.Operator.ReplacedDuringMoves),
            new("a put outlasts disks of its holders", life.PutsAcrossNewDisks),
        ]);
    }

    private static int SizeOf(ulong seed) => 3 + (int)(seed % 6);
}
