using Synod.Engine.Lifecycle;
using Synod.Node.Directories;
using Synod.Node.Logging;
using Synod.Storage.Disks;
using Synod.Storage.Journals;

namespace Synod.Node.Stores;

/// <summary>
/// Reports the progress of one store's journal to the peers, and its damage to the operator. Dispose it before the
/// store's files.
/// </summary>
internal sealed class JournalWatch(StoreName store, NodeJournals node) : IJournalObserver, IDisposable
{
    private static readonly TimeSpan VerifyPauseMin = TimeSpan.FromSeconds(10);

    private string _directory = "";
    private IdentityWatch? _identity;

    /// <summary>Like the other overload, for a directory with an identity, which is verified too.</summary>
    public JournalOptions Attach(NodeDirectory directory, JournalOptions options)
    {
        options = Attach(directory.Files, options);
        _identity = new IdentityWatch(directory, node, options.VerifyPauseMin ?? VerifyPauseMin);
        return options;
    }

    /// <summary>Returns the options with which the journal in these files must be opened.</summary>
    public JournalOptions Attach(IDataFiles files, JournalOptions options)
    {
        _directory = files.Path;
        node.Progress.Open(store, options.Identity, files);
        return node.Machine.Tune(options with { Observer = this, VerifyPauseMin = VerifyPauseMin });
    }

    public void Opened(ulong lastRecord) => node.Progress.Synced(store, lastRecord, isFirst: true);

    public void Synced(ulong upTo) => node.Progress.Synced(store, upTo, isFirst: false);

    public void Damaged(string file, string why)
    {
        node.CountDamage();
        node.SetDamaged(store, true);
        node.Log.JournalDamaged(Path.Combine(_directory, file), why);
    }

    public void Repaired()
    {
        node.SetDamaged(store, false);
        node.Log.JournalRepaired(store.Text);
    }

    public void SnapshotDamaged() => node.CountDamage();

    public void Dispose()
    {
        _identity?.Dispose();
        node.SetDamaged(store, false);
        node.Progress.Close(store);
    }
}
