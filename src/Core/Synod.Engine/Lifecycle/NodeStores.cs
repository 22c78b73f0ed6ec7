using Synod.Engine.Membership;

namespace Synod.Engine.Lifecycle;

/// <summary>Decides which stores of the catalogue a node opens, and which count for its state.</summary>
internal static class NodeStores
{
    /// <summary>The stores that the node must run, whatever its settings name.</summary>
    /// <param name="first">The board of group 0.</param>
    public static IEnumerable<StoreName> Wanted(MemberBoard first)
    {
        var catalogue = first.Catalogue;
        return catalogue.Stores.Concat(catalogue.ToFound(first.List));
    }

    /// <summary>The status of the node's copy of every store of the cluster, the keys first.</summary>
    /// <param name="first">The board of group 0.</param>
    /// <param name="keys">The status of the keys.</param>
    /// <param name="held">The other stores that the node holds.</param>
    /// <param name="absent">The stores that it cannot run.</param>
    public static IEnumerable<StoreStatus> Statuses(
        MemberBoard first, StoreStatus keys, IReadOnlyList<StoreStatus> held, IReadOnlyList<StoreStatus> absent) =>
        held.Prepend(keys).Concat(first.Catalogue.Stores.Except(held.Select(static status => status.Store))
            .Select(name => absent.FirstOrDefault(status => status.Store == name)
                ?? new StoreStatus(name, StoreCondition.Incomplete, "is being opened")));
}
