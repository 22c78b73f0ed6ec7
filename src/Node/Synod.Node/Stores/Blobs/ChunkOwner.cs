using System.Globalization;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs;

/// <summary>
/// Says which cluster the chunks of a data directory belong to. They outlast its identity, and the passes of another
/// cluster would delete them as unused. The mark is the name of an empty folder among them. See docs/decisions/0087.
/// </summary>
/// <param name="machine">Has the files.</param>
/// <param name="root">The data directory.</param>
internal sealed class ChunkOwner(Machine machine, string root)
{
    private const string Prefix = "cluster-";

    private readonly IFileSystem _files = machine.Files;
    private readonly string _chunks = Path.Combine(root, BlobKind.ChunksName);

    /// <summary>Whether a cluster has used the folder. Its empty subfolders exist before the founding.</summary>
    public static bool IsUsed(IFileSystem files, string root)
    {
        var chunks = Path.Combine(root, BlobKind.ChunksName);
        return files.DirectoriesIn(chunks)
            .Any(name => IsMark(name) || files.FilesIn(Path.Combine(chunks, name)) is [_, ..]);
    }

    /// <summary>Call it before the chunks are opened. Those from before format 7 have no mark, and stay.</summary>
    /// <param name="directory">The identity of the data directory.</param>
    /// <param name="list">The members of its cluster; null before the founding.</param>
    /// <param name="log">Gets the new place.</param>
    public void MoveAsideIfForeign(DataIdentity directory, MemberList? list, ILogger log)
    {
        var marks = Marks();
        if (marks.Count == 0 || marks.Exists(mark => mark.EndsWith($"-{directory}", StringComparison.Ordinal)
            || (list is not null && mark.StartsWith(StartOf(list), StringComparison.Ordinal))))
        {
            return;
        }
        var time = machine.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
        var aside = Path.Combine(root, $"foreign-chunks-{time}");
        _files.Move(_chunks, aside);
        _files.SyncDirectory(root);
        log.ChunksMovedAside(aside);
    }

    /// <summary>Marks the chunks as those of this cluster. A failure leaves them as they were.</summary>
    public void Mark(DataIdentity directory, MemberList list, ILogger log)
    {
        try
        {
            var (own, marks) = ($"{StartOf(list)}{directory}", Marks());
            if (!marks.Contains(own))
            {
                _files.CreateDirectory(Path.Combine(_chunks, own));
                _files.SyncDirectory(_chunks);
            }
            foreach (var earlier in marks.Except([own]))
            {
                _files.DeleteDirectory(Path.Combine(_chunks, earlier));
            }
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            log.ChunkFileFailed(e.Message); // A node with a full disk must start, and its next start tries again.
        }
    }

    private static bool IsMark(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    private static string StartOf(MemberList list) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{list.Lineage:x8}-");

    private List<string> Marks() => [.. _files.DirectoriesIn(_chunks).Where(IsMark)];
}
