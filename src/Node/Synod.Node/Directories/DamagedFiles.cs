using System.Globalization;
using System.IO.Enumeration;
using Synod.Hosting;
using Synod.Node.Backup;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Node.Directories;

/// <summary>Moves the files of one identity aside. It deletes nothing, and leaves foreign files alone.</summary>
internal static class DamagedFiles
{
    public static IEnumerable<string> IdentityNames => ["identity", "identity-copy"];

    /// <summary>
    /// The identity goes first and the journal last. After a crash in between, the next start finds a journal without
    /// an identity and repairs again. It never votes with a part of the files.
    /// </summary>
    private static IEnumerable<string> PatternsInOrder =>
    [
        .. IdentityNames, "snapshot-*", "values-*", "chosen", NewDirectory.UnfinishedName, EpochStart.FileName,
        .. StoreKinds.All.SelectMany(static kind => kind.Entries), "journal-*",
    ];

    /// <summary>Whether an exception of a start says that files are lost, so that the peers must refill them.</summary>
    public static bool IsDamage(Exception e) =>
        e is DirectoryRefusedException { IsDamage: true } or JournalRefusedException { IsDamage: true };

    /// <summary>
    /// Whether a directory has files that <see cref="MoveAside"/> would move. A folder counts only with such files,
    /// because an operator can mount a disk for a store before the first start.
    /// </summary>
    public static bool AreIn(IFileSystem files, string directory)
    {
        return files.FilesIn(directory).Any(IsMoved) || files.DirectoriesIn(directory).Where(IsMoved)
            .Any(name => AreIn(files, Path.Combine(directory, name)));

        static bool IsMoved(string name) =>
            PatternsInOrder.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, false));
    }

    /// <summary>Returns the new directory with the files. The caller holds the lock of the directory.</summary>
    /// <exception cref="NodeStartException">A file cannot be moved.</exception>
    public static string MoveAside(Machine machine, string directory)
    {
        var time = machine.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
        var aside = Path.Combine(directory, $"damaged-{time}");
        try
        {
            MoveInto(machine.Files, directory, aside);
            return aside;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException($"cannot move the damaged files to {aside}: {e.Message}", e);
        }
    }

    /// <summary>Moves the files of the identity into a folder of the directory, which it creates if needed.</summary>
    public static void MoveInto(IFileSystem files, string directory, string aside)
    {
        files.CreateDirectory(aside);
        files.SyncDirectory(directory); // Otherwise a power failure could keep a move, and lose its target.
        var names = files.FilesIn(directory).Concat(files.DirectoriesIn(directory)).ToList();
        foreach (var pattern in PatternsInOrder)
        {
            foreach (var name in names.Where(name => FileSystemName.MatchesSimpleExpression(pattern, name, false)))
            {
                files.Move(Path.Combine(directory, name), Path.Combine(aside, name));
            }
            files.SyncDirectory(aside);
            files.SyncDirectory(directory);
        }
    }
}
