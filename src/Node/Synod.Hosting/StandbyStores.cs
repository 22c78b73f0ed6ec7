using Synod.Blobs;
using Synod.Engine.Lifecycle;
using Synod.Node.Stores;
using Synod.Node.Stores.Blobs;
using Synod.Node.Stores.Groups;
using Synod.Node.Stores.Registers;

namespace Synod.Hosting;

/// <summary>
/// Stores for which a node has the code, although its settings do not name them. It runs such a store as soon as its
/// data directory or another member has it. Otherwise a voter would count as a copy without being one.
/// </summary>
internal sealed record StandbyStores
{
    /// <summary>The leaderless key-value store; null if the node lacks its code.</summary>
    public RegisterHostOptions? Registers { get; init; }

    /// <summary>The object store; null if the node lacks its code.</summary>
    public BlobOptions? Blobs { get; init; }

    /// <summary>Returns the group with this number and name; null if the node lacks its code.</summary>
    public Func<uint, string, GroupOptions?> GroupOf { get; init; } = static (_, _) => null;

    /// <summary>Returns null if the node lacks the code of a store.</summary>
    internal StorePlan? Find(StoreName name) => name.HasLog
        ? GroupOf(name.Number, name.Text) is { } group ? new GroupPlan(group) : null
        : WithoutLog().FirstOrDefault(store => store.Name == name);

    internal IEnumerable<StorePlan> WithoutLog() => new StorePlan?[]
    {
        Registers is null ? null : new RegisterPlan(Registers),
        Blobs is null ? null : new BlobPlan(Blobs),
    }.OfType<StorePlan>();
}
