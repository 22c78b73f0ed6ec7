using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;

namespace Synod.Node.Backup;

/// <summary>What an operator has chosen for a restore. All founders need the same.</summary>
/// <param name="Bump">The distance between the last saved revision and the first new one; null for an epoch.</param>
/// <param name="Without">The names of stores that the new cluster shall not have. They can be damaged.</param>
/// <param name="SkipsDamage">Whether damaged content of objects is left out, and named.</param>
internal sealed record RestoreChoices(long? Bump, IReadOnlyCollection<string> Without, bool SkipsDamage = false)
{
    public bool LeavesOut(StoreName store) => store != StoreName.Keys && Without.Contains(store.Text);
}

/// <summary>Creates the data directory of one member of a new cluster from a backup.</summary>
internal static class Restoration
{
    /// <summary>Reads the backup twice, because nothing is written before all of it is verified.</summary>
    /// <param name="machine">Has the directory.</param>
    /// <param name="settings">Name, directory and members of the new cluster.</param>
    /// <param name="open">Returns a reader at the beginning of the backup.</param>
    /// <param name="choices">What to restore.</param>
    /// <param name="planOf">See <see cref="NewDirectory.PlanOf"/>.</param>
    /// <exception cref="BackupException">The backup is damaged, or the directory is not usable.</exception>
    public static BackupSummary Run(
        Machine machine, NodeSettings settings, Func<ArchiveReader> open, RestoreChoices choices,
        Func<StoreName, StorePlan?> planOf)
    {
        var archive = open();
        archive.ReadAll(static _ => { }, choices);
        RequireStores(archive, choices);
        return RunOnce(machine, settings, open(), choices, planOf);
    }

    /// <summary>Verifies each record before it uses it. After a failure, the directory is empty again.</summary>
    public static BackupSummary RunOnce(
        Machine machine, NodeSettings settings, ArchiveReader archive, RestoreChoices choices,
        Func<StoreName, StorePlan?> planOf)
    {
        BackupSummary? summary = null;
        NewDirectory.Create(machine, settings, choices.Bump, directory => summary = archive.ReadAll(
            store =>
            {
                RequireStores(archive, choices);
                // Founders that leave out different stores must refuse each other, like those of different backups.
                directory.ContentId = archive.Header.Stores.Where(left => choices.Without.Contains(left.Text))
                    .Aggregate(archive.Header.Id, static (id, left) => SplitMix64.Mix(id + left.Number));
                directory.PlanOf = planOf;
                StoreKinds.Of(store)!.Restore(store, archive, directory);
            },
            choices));
        return summary!;
    }

    private static void RequireStores(ArchiveReader archive, RestoreChoices choices)
    {
        var optional = archive.Header.Stores.Skip(1).Select(static store => store.Text).ToList();
        if (choices.Without.Except(optional).FirstOrDefault() is { } other)
        {
            throw new BackupException($"{other} cannot be left out; beside the keys, the backup has "
                + (optional.Count == 0 ? "no store" : string.Join(", ", optional)));
        }
    }
}
