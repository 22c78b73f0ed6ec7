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
        StoreWorlds.Registers,
        StoreWorlds.Transactions,
        StoreWorlds.Chunks,
        StoreWorlds.Zodb,
        ApiWorlds.Slices,
        ApiWorlds.Removals,
        ApiWorlds.Tree,
        ApiWorlds.Redis,
        ApiWorlds.Locks,
        NodeWorlds.WholeNodes,
        NodeWorlds.Discovery,
        NodeWorlds.Breakdowns,
        NodeWorlds.Services,
        SlownessWorlds.Slowness,
        LifeWorlds.Lives,
        LifeWorlds.SlowLives,
        LifeWorlds.ThreeCopies,
    ];

    /// <summary>Also the kinds that run only by their name, because the product still fails in them.</summary>
    public static IReadOnlyList<WorldKind> Known { get; } = [.. All, PartialFaultWorlds.PartialFaults];

    public static WorldKind Named(string name) => Known.Single(kind => kind.Name == name);
}
