using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Limits;
using Synod.Storage.Disks;

namespace Synod.Node.Stores;

/// <summary>
/// What a store does while it does not run: it is named, found on a disk, restored and recovered. None of that needs
/// its settings. A <see cref="StorePlan"/> has those, and an <see cref="IHostedStore"/> is the running store.
/// </summary>
internal abstract class StoreKind
{
    /// <summary>Its files and directories that move aside with an identity, in that order.</summary>
    public virtual IEnumerable<string> Entries => [];

    /// <summary>Whether a name and its number belong to a store of this kind.</summary>
    public abstract bool Includes(StoreName store);

    /// <summary>The stores of this kind that have run in a data directory. The keys are in every one.</summary>
    public virtual IEnumerable<StoreName> FindIn(IFileSystem files, string root) => [];

    /// <summary>The directory of a store with an identity of its own; null if it shares that of the node.</summary>
    public virtual string? OwnDirectory(string root, StoreName store) => null;

    /// <summary>All such directories that exist, also those of stores that the node does not run.</summary>
    public virtual IEnumerable<string> OwnDirectories(IFileSystem files, string root) => [];

    /// <summary>Whether a data directory has content of this kind that stays when its identity is replaced.</summary>
    public virtual bool HasLastingContent(IFileSystem files, string root) => false;

    /// <summary>Deletes what a crash has left of a removed store.</summary>
    public virtual void FinishRemoval(IFileSystem files, string root)
    {
    }

    /// <summary>Whether its restore can do without a record of this kind, and names what it then lacks.</summary>
    public virtual bool CanLose(RecordKind record) => false;

    /// <summary>Writes a store into a new directory. The archive is at its first record.</summary>
    public abstract void Restore(StoreName store, ArchiveReader archive, NewDirectory directory);

    /// <summary>Writes the restored logs of this kind again, so that their numbers continue at an epoch.</summary>
    public virtual void BeginEpoch(Epoch epoch, NodeSetup setup, NodeDirectory directory)
    {
    }

    /// <summary>Moves the numbers that clients have seen, in all stores of this kind.</summary>
    /// <param name="recovery">The member that is recovered alone.</param>
    /// <param name="code">The code that the program has for these stores, with their locked directories.</param>
    public virtual Task RecoverAsync(Recovery recovery, IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code) =>
        Task.CompletedTask;
}

/// <summary>A store with the code and the settings that a node needs to run it.</summary>
internal abstract class StorePlan(StoreName name)
{
    public StoreName Name => name;

    /// <summary>The files that it keeps open; null if they are few.</summary>
    public virtual FileAllowance? Files => null;

    /// <summary>Whether the program has removed it. It must then open as an <see cref="IRemovableStore"/>.</summary>
    public virtual bool IsRemoved => false;

    /// <summary>Opens its files and recovers its state. After an exception, nothing stays open.</summary>
    public abstract Task<IHostedStore> OpenAsync(StoreContext context, CancellationToken cancellation);
}
