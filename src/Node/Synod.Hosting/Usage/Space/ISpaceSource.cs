namespace Synod.Hosting.Usage.Space;

/// <summary>Counts the data of one store in this member's copy. It needs no quorum.</summary>
internal interface ISpaceSource
{
    /// <summary>The name of the store; see <see cref="SpaceStores"/>.</summary>
    string Store { get; }

    /// <summary>
    /// Counts what the caller may read below the prefix. It works in short slices, so that writes run between them.
    /// </summary>
    /// <returns>Null if this member does not have the store.</returns>
    /// <exception cref="UncountedException">The store does not answer.</exception>
    Task<PartTally?> CountAsync(SpaceSurvey survey);
}

/// <summary>The view of a store that <c>synod usage</c> counts too.</summary>
internal interface ICountedView : IStoreView
{
    ISpaceSource Space { get; }
}

/// <summary>A store cannot be counted now. The message completes a sentence that ends with "because".</summary>
internal sealed class UncountedException(string reason) : Exception(reason);

/// <summary>The names of the stores in a <see cref="SpaceReport"/>.</summary>
internal static class SpaceStores
{
    public const string Keys = "keys";

    /// <summary>Database 0. The others are <c>redis/1</c> and so on.</summary>
    public const string Redis = "redis";
    public const string Buckets = "buckets";
    public const string ZooKeeper = "zookeeper";
    public const string Rows = "rows";
    public const string Zodb = "zodb";

    public static IReadOnlyList<string> All { get; } = [Keys, Redis, Buckets, ZooKeeper, Rows, Zodb];

    public static bool IsKnown(string store) => All.Contains(store) || HasKeys(store);

    public static bool HasKeys(string store) =>
        store is Keys or Redis || store.StartsWith($"{Redis}/", StringComparison.Ordinal);

    /// <summary>The stores that every program has, and those that its views show.</summary>
    public static IEnumerable<ISpaceSource> SourcesWith(IEnumerable<IStoreView> views) =>
    [
        new KeysSpace(), new BucketSpace(), new RowSpace(),
        .. views.OfType<ICountedView>().Select(static view => view.Space),
    ];
}
