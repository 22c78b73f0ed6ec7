using Synod.Engine.Lifecycle;
using Synod.Node.Discovery;
using Synod.Node.Logging;
using Synod.Registers;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Simulation.WholeNodes.Services;

namespace Synod.Simulator.Catalog;

/// <summary>The worlds in which whole nodes meet an operator's mistakes, a platform, or failing parts.</summary>
internal static class NodeWorlds
{
    /// <summary>The batch has four seeds for each first mistake.</summary>
    public static WorldKind WholeNodes { get; } =
        new("whole-nodes", "Whole nodes and a careless operator", RunWholeNodes)
        {
            Batch = new(1, 52),
            SoakShare = 16,
        };

    public static WorldKind Discovery { get; } =
        new("discovery", "Instances that a platform starts and stops", RunDiscovery)
        {
            Batch = new(1, 3),
            SoakShare = 8,
        };

    /// <summary>The batch has one seed for each first breakdown.</summary>
    public static WorldKind Breakdowns { get; } =
        new("breakdowns", "Whole nodes whose disks and actors fail", RunBreakdowns)
        {
            Batch = new(13, 7),
            SoakShare = 3,
        };

    /// <summary>The seeds of the batch begin with a restore and with a recovery.</summary>
    public static WorldKind Services { get; } =
        new("services", "Transactions and relayed messages beside a careless operator", RunServices)
        {
            Batch = new(3, 2),
            SoakShare = 3,
        };

    private static SeedResult RunWholeNodes(SeedRun run)
    {
        var world = new NodeWorld(run.Seed) { TearsWrites = run.Seed % 4 == 1 };
        var late = LateFramesOf(world, run.Seed);
        run.Follow(world.Scheduler);
        world.Run();
        return ResultOf(world, world.Plan,
        [
            new("a frame arrives on a later connection", late.OnLaterConnections),
            new("a node finds its directory damaged or old", world.TimesLogged(nameof(NodeLog.DamageFound))),
            new("a node moves its files aside", world.TimesLogged(nameof(NodeLog.FilesMovedAside))),
            new("an empty node waits for its cluster", world.TimesLogged(nameof(NodeLog.WaitingForCluster))),
            new("a copy waits for the present voters", world.TimesLogged(nameof(CopyLog.CopyWaits))),
            new("a member starts with only its chunks", TimesDone(world, "KeepOnlyChunks")),
            new("a backup is older than a restore or recovery", TimesDone(world, "RestoreOlderBackup")),
            new("a running node repairs its journal", world.TimesLogged(nameof(JournalLog.JournalRepaired))),
            new("a journal has a torn end", world.TimesLogged(nameof(NodeLog.TailCut))),
            new("a peer's snapshot is installed", world.TimesLogged(nameof(NodeLog.SnapshotInstalled))),
            new("a store is added to a running cluster", world.TimesLogged(nameof(NodeLog.StoreAdded))),
            new("a removed node stops", world.TimesLogged(nameof(NodeLog.NodeRemoved))),
            new("a node is behind the gate of the format", world.Machines.Count(IsBehindGate), PerSeedMin: 3),
            new("a node keeps values in files", world.Machines.Count(HasValueFiles)),
            new("a node applies patches", RegistersOf(world).Count(static node => node.Table.ResolvedBytes > 0)),
            new("a peer lacks the base of a patch", RegistersOf(world).Sum(static node => node.Counters.BasesMissed)),
        ]);
    }

    public static SeedResult RunDiscovery(SeedRun run)
    {
        var world = new NodeWorld(run.Seed, hasPlatform: true);
        world.Platform!.IsHasty = run.Seed % 2 == 1;
        LateFramesOf(world, run.Seed);
        run.Follow(world.Scheduler);
        world.Run();
        return ResultOf(world, world.Plan,
        [
            new("the members change", world.TimesLogged(nameof(NodeLog.MembersChanged))),
            new("the time to hand over a vote ends", world.TimesLogged(nameof(DiscoveryLog.VoteNotTransferred))),
            new("an instance learns of its removal", world.TimesLogged(nameof(NodeLog.NodeRemoved))),
            new("a peer's snapshot is installed", world.TimesLogged(nameof(NodeLog.SnapshotInstalled))),
        ]);
    }

    private static SeedResult RunBreakdowns(SeedRun run)
    {
        using var services = new ServiceWorld(run.Seed);
        var world = services.World;
        run.Follow(world.Scheduler);
        services.RunBreakdowns();
        return ResultOf(world, services.Plan,
        [
            .. LoadOf(services),
            new("a failed write stops a node", world.TimesLogged(nameof(NodeLog.NodeFaulted))),
            new("a failed write stops a group", world.TimesLogged(nameof(NodeLog.GroupStopped))),
            new("a node finds its directory damaged", world.TimesLogged(nameof(NodeLog.DamageFound))),
        ]);
    }

    private static SeedResult RunServices(SeedRun run)
    {
        using var services = new ServiceWorld(run.Seed);
        var world = services.World;
        var losses = new List<bool>();
        world.ClusterLost += (_, isRecovery) => losses.Add(isRecovery);
        run.Follow(world.Scheduler);
        world.Run();
        return ResultOf(world, services.Plan,
        [
            .. LoadOf(services),
            new("a backup is restored", losses.Count(static isRecovery => !isRecovery)),
            new("a survivor is recovered", losses.Count(static isRecovery => isRecovery)),
        ]);
    }

    public static SeedResult ResultOf(NodeWorld world, string plan, IReadOnlyList<Situation> situations) =>
        SeedResult.Of(world.Scheduler, world.Violations, situations) with { Plan = plan };

    /// <summary>A third of the seeds have late frames.</summary>
    private static LateFrames LateFramesOf(NodeWorld world, ulong seed)
    {
        var late = new LateFrames(world, new Chance(seed ^ 0x1A7E));
        if (seed / 4 % 3 == 1)
        {
            late.Begin();
        }
        return late;
    }

    private static int TimesDone(NodeWorld world, string mistake) => world.Plan.Split(", ").Count(mistake.Equals);

    private static IEnumerable<RegisterNode> RegistersOf(NodeWorld world) =>
        world.Machines.Where(static machine => machine.Process is { IsServing: true })
            .Select(static machine => machine.Process!.Find(StoreName.Registers)?.Registers)
            .OfType<RegisterNode>();

    private static bool IsBehindGate(NodeMachine machine) =>
        machine.Process is { IsServing: true, Keys.Service.Access.IsBehindGate: true };

    private static bool HasValueFiles(NodeMachine machine) =>
        machine.IsOn && machine.Disk[StoreName.Keys].Names.Any(
            static name => name.StartsWith("values-", StringComparison.Ordinal));

    private static Situation[] LoadOf(ServiceWorld services) =>
    [
        new("a transfer is done", services.Transfers.Done, PerSeedMin: 10),
        new("a relayed message is acknowledged", services.Publishers.Acknowledged, PerSeedMin: 10),
    ];
}
