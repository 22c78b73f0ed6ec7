using Synod.Storage.Disks;

namespace Synod.Node.Directories;

/// <summary>
/// Deletes the files of an identity that no cluster needs. They first move into a folder with a fixed name. After a
/// crash, that folder shows that the identity is missing on purpose. The caller holds the lock of the data directory.
/// </summary>
internal static class SupersededFiles
{
    private const string FolderName = "superseded";

    public static void Delete(IFileSystem files, string directory)
    {
        var folder = Path.Combine(directory, FolderName);
        DamagedFiles.MoveInto(files, directory, folder);
        files.DeleteDirectory(folder);
        files.SyncDirectory(directory);
    }

    /// <summary>
    /// Completes a deletion that a crash has interrupted. Otherwise the remaining files would count as damage, and
    /// their instance would never found a cluster.
    /// </summary>
    public static void FinishDeletion(IFileSystem files, string directory)
    {
        var folder = Path.Combine(directory, FolderName);
        if (files.IsInMemory || !files.DirectoryExists(folder))
        {
            return;
        }
        if (DamagedFiles.IdentityNames.Any(name => files.FileExists(Path.Combine(directory, name))))
        {
            // The deletion has hardly begun, or an earlier version has started a new member here. The identity decides.
            files.DeleteDirectory(folder);
            files.SyncDirectory(directory);
        }
        else
        {
            Delete(files, directory);
        }
    }
}
