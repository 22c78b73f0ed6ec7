using Synod.Contracts;
using Synod.Node.Limits;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Node.Directories;

/// <summary>Writes the files of a node that does not run. Each call waits for the disk.</summary>
internal sealed class OfflineFiles(Machine machine)
{
    public Machine Machine => machine;

    /// <summary>The limits of a running node, because they decide how long a command and a torn write can be.</summary>
    public MemoryBudget Limits => new(machine.MemoryBytes);

    /// <summary>Whether an exception comes from the disk or its files, and has a message for the operator.</summary>
    public static bool IsFailure(Exception e) =>
        e is DirectoryRefusedException or JournalRefusedException or StateStorageException || DiskErrors.IsFailure(e);

    /// <summary>Creates or replaces a small file.</summary>
    public void Write(IDataFiles files, string name, byte[] content) =>
        Do(files.OpenDisk(), new DiskRequest(1, DiskOperation.ReplaceWhole, name, 0, content, 0));

    /// <summary>
    /// Returns a function that takes the bytes of a snapshot in order. Its flag is true for the last ones.
    /// </summary>
    public Action<ReadOnlyMemory<byte>, bool> OpenSnapshot(IDataFiles files, Slot slot)
    {
        var (disk, name, offset) = (files.OpenDisk(), SnapshotName.Of(slot), 0L);
        return (bytes, isLast) =>
        {
            Do(disk, new DiskRequest(1, DiskOperation.AppendAside, name, offset, bytes, 0));
            offset += bytes.Length;
            if (isLast)
            {
                Do(disk, new DiskRequest(2, DiskOperation.FinishAside, name, 0, default, 0));
            }
        };
    }

    public JournalOptions JournalOf(DataIdentity identity, bool mustExist) => machine.Tune(Limits.Limit(
        new JournalOptions { Identity = identity, MustExist = mustExist }, MemoryBudget.KeysCommandBytesMax));

    /// <summary>Gives the disk a moment, because it signals no completion.</summary>
    public Instant Wait()
    {
        machine.Pause();
        return machine.Now;
    }

    private void Do(IDisk disk, in DiskRequest request)
    {
        disk.Submit(request);
        disk.TryWait();
        DiskCompletion completion;
        while (!disk.TryTakeCompletion(out completion))
        {
            machine.Pause();
        }
        if (completion.Error is { } error)
        {
            throw new IOException(error);
        }
    }
}
