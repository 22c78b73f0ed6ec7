using Synod.Hosting.Backup;
using Synod.Node.Directories;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Storage.Disks;

namespace Synod.Node.Backup;

/// <summary>
/// Moves the revisions, versions and fencing tokens of a recovered member above those of the writes that were lost with
/// the other members. If it fails or is interrupted, no node starts until it is repeated.
/// </summary>
/// <param name="Directory">The data directory, which is a cluster of one already.</param>
/// <param name="Offline">Writes its files.</param>
/// <param name="Note">Marks the directory until the end.</param>
/// <param name="Bump">The number of revisions to skip; null for an <see cref="Epoch"/>.</param>
internal sealed record Recovery(NodeDirectory Directory, OfflineFiles Offline, RecoveryNote Note, long? Bump)
{
    public Epoch Epoch { get; } = Epoch.At(Offline.Machine.Time.GetUtcNow());

    /// <summary>The revision of the keys afterwards.</summary>
    public long Revision { get; set; }

    /// <summary>How many numbers a log skips after its last one.</summary>
    public long SkipAfter(long last) => Bump ?? Epoch.SkipAfter(last);

    /// <param name="machine">Has the directory.</param>
    /// <param name="files">The data directory.</param>
    /// <param name="prepare">Makes each of its logs a cluster of one.</param>
    /// <param name="revisions">See <see cref="Bump"/>.</param>
    /// <param name="code">The code of stores, with the locked directory that has the identity of each.</param>
    /// <returns>The new revision.</returns>
    /// <exception cref="BackupException">The files are damaged, or cannot be written.</exception>
    public static async Task<long> RunAsync(
        Machine machine, IDataFiles files, Action prepare, long? revisions,
        IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code)
    {
        try
        {
            var offline = new OfflineFiles(machine);
            var note = new RecoveryNote(offline, files);
            prepare();
            var recovery = new Recovery(new NodeDirectory(machine, files), offline, note, revisions);
            foreach (var kind in StoreKinds.All.Reverse())
            {
                await kind.RecoverAsync(recovery, [.. code.Where(store => kind.Includes(store.Plan.Name))]);
            }
            note.Delete();
            return recovery.Revision;
        }
        catch (Exception e) when (OfflineFiles.IsFailure(e))
        {
            throw new BackupException(e.Message, e);
        }
    }
}
