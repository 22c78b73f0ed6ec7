namespace Synod.Simulator.Catalog;

/// <summary>Every kind of world. The tests run a batch of each, and the soak runs fresh seeds of each.</summary>
internal static class WorldKinds
{
    public static IReadOnlyList<WorldKind> All { get; } =
    [
        LogWorlds.Log,
        LogWorlds.CatchUp,
        LogWorlds.Members,
        LogWorlds.OneDecree,
        LibraryWorlds.Log,
        LibraryWorlds.Register,
        StoreWorlds.Registers,
        StoreWorlds.Transactions,
        StoreWorlds.Chunks,
        StoreWorlds.Zodb,
        ApiWorlds.Slices,
        ApiWorlds.Removals,
        ApiWorlds.Tree,
        ApiWorlds.Redis,
        ApiWorlds.Applications,
        ApiWorlds.Fairness,
        ApiWorlds.Locks,
        ScheduleWorlds.Schedules,
        TypedWorlds.RequestIds,
        NodeWorlds.WholeNodes,
        NodeWorlds.Discovery,
        NodeWorlds.Breakdowns,
        NodeWorlds.Services,
        AccessWorlds.Users,
        AccessWorlds.Founding,
        SlownessWorlds.Slowness,
        PartialFaultWorlds.PartialFaults,
        RemedyWorlds.Remedies,
        OutageWorlds.Deadlines,
        OutageWorlds.LostValues,
        LifeWorlds.Lives,
        LifeWorlds.SlowLives,
        LifeWorlds.ThreeCopies,
    ];

    public static WorldKind Named(string name) => All.Single(kind => kind.Name == name);
}
