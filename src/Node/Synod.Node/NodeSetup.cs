using Microsoft.Extensions.Logging;
using Synod.Engine.Lifecycle;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;

namespace Synod.Node;

/// <summary>Everything that a node starts with.</summary>
/// <param name="Settings">Its settings.</param>
/// <param name="Stores">The stores beside the keys that the settings name.</param>
/// <param name="Standby">
/// Returns a further store, which the node runs if its data directory or another member has it. The result is null if
/// the program lacks the code.
/// </param>
/// <param name="Machine">Its process.</param>
/// <param name="Network">Its way to other nodes.</param>
/// <param name="Loggers">Where it logs.</param>
internal sealed record NodeSetup(
    NodeSettings Settings, IReadOnlyList<StorePlan> Stores, Func<StoreName, StorePlan?> Standby, Machine Machine,
    INetwork Network, ILoggerFactory Loggers)
{
    public ILogger Log { get; } = Loggers.CreateLogger("Synod.Hosting");

    /// <summary>Whether the settings, as they were given, let an empty directory found a cluster.</summary>
    public bool MayFound { get; init; } = !Settings.ExpectsExistingCluster;

    /// <summary>Whether the keys open with damaged values, because the only member cannot start otherwise.</summary>
    public bool AcceptsLostValues { get; init; }

    /// <summary>The stores that the program has removed. They run only while the cluster has them.</summary>
    public IReadOnlyList<StorePlan> Removed { get; } = [.. Stores.Where(static store => store.IsRemoved)];

    /// <summary>The stores beside the keys that have run in the data directory.</summary>
    public IEnumerable<StoreName> StoresOnDisk => StoreKinds.FindIn(Machine.Files, Settings.DataDirectory);

    /// <summary>This setup with each standby store that the data directory holds.</summary>
    public NodeSetup WithStoresOnDisk()
    {
        var all = Stores.Where(store => !store.IsRemoved || StoresOnDisk.Contains(store.Name)).ToList();
        foreach (var name in StoresOnDisk)
        {
            if (!all.Exists(store => StoreKinds.Collide(store.Name, name)) && Standby(name) is { } held)
            {
                all.Add(held);
            }
        }
        return this with { Stores = [.. StoreKinds.All.SelectMany(kind => all.Where(s => kind.Includes(s.Name)))] };
    }
}
