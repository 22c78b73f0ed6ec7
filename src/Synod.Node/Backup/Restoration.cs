using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;

namespace Synod.Node.Backup;

/// <summary>Creates the data directory of one member of a new cluster from a backup.</summary>
internal static class Restoration
{
    /// <summary>Reads the backup twice, because nothing is written before all of it is verified.</summary>
    /// <param name="machine">Has the directory.</param>
    /// <param name="settings">Name, directory and members of the new cluster.</param>
    /// <param name="open">Returns a reader at the beginning of the backup.</param>
    /// <param name="skippedRevisions">The distance between the last saved revision and the first new one.</param>
    /// <param name="without">The names of stores that the new cluster shall not have.</param>
    /// <param name="planOf">See <see cref="NewDirectory.PlanOf"/>.</param>
    /// <exception cref="BackupException">The backup is damaged, or the directory is not usable.</exception>
    public static BackupSummary Run(
        Machine machine, NodeSettings settings, Func<ArchiveReader> open, long skippedRevisions,
        IReadOnlyCollection<string> without, Func<StoreName, StorePlan?> planOf)
    {
        var summary = open().ReadAll(static _ => { });
        var optional = summary.Stores.Skip(1).Select(static store => store.Name).ToList();
        if (without.Except(optional).FirstOrDefault() is { } other)
        {
            throw new BackupException($"{other} cannot be left out; beside the keys, the backup has "
                + (optional.Count == 0 ? "no store" : string.Join(", ", optional)));
        }
        var archive = open();
        NewDirectory.Create(machine, settings, skippedRevisions, directory => archive.ReadAll(store =>
        {
            // Founders that leave out different stores must refuse each other, like those of different backups.
            directory.ContentId = archive.Header.Stores.Where(left => without.Contains(left.Text))
                .Aggregate(archive.Header.Id, static (id, left) => SplitMix64.Mix(id + left.Number));
            directory.PlanOf = planOf;
            if (store == archive.Header.Stores[0] || !without.Contains(store.Text))
            {
                StoreKinds.Of(store)!.Restore(store, archive, directory);
            }
        }));
        return summary with
        {
            Stores = [summary.Stores[0], .. summary.Stores.Skip(1).Where(store => !without.Contains(store.Name))],
        };
    }
}
