using System.Globalization;
using System.IO.Enumeration;
using Synod.Hosting;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Node.Directories;

/// <summary>Moves the files of one identity aside. It deletes nothing, and leaves foreign files alone.</summary>
internal static class DamagedFiles
{
    /// <summary>
    /// The identity goes first and the journal last. After a crash in between, the next start finds a journal without
    /// an identity and repairs again. It never votes with a part of the files.
    /// </summary>
    private static IEnumerable<string> PatternsInOrder =>
    [
        "identity", "identity-copy", "snapshot-*", "values-*", "chosen",
        .. StoreKinds.All.SelectMany(static kind => kind.Entries), "journal-*",
    ];

    /// <summary>Whether an exception of a start says that files are lost, so that the peers must refill them.</summary>
    public static bool IsDamage(Exception e) =>
        e is DirectoryRefusedException { IsDamage: true } or JournalRefusedException { IsDamage: true };

    /// <summary>Returns the new directory with the files. The caller holds the lock of the directory.</summary>
    /// <exception cref="NodeStartException">A file cannot be moved.</exception>
    public static string MoveAside(Machine machine, string directory)
    {
        var time = machine.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
        var (files, aside) = (machine.Files, Path.Combine(directory, $"damaged-{time}"));
        try
        {
            files.CreateDirectory(aside);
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
            return aside;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException($"cannot move the damaged files to {aside}: {e.Message}", e);
        }
    }
}
