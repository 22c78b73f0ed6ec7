using System.Globalization;
using System.IO.Compression;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Hosting.Stores;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper.Import;

/// <summary>What an import has written.</summary>
/// <param name="Nodes">The nodes of the tree.</param>
/// <param name="Sessions">The sessions. They cannot be resumed, and expire after their timeouts.</param>
/// <param name="Zxid">The last transaction of ZooKeeper.</param>
/// <param name="Notes">Sentences about what is left out or does not work.</param>
internal sealed record ImportSummary(int Nodes, int Sessions, long Zxid, IReadOnlyList<string> Notes);

/// <summary>Reads the snapshots and logs of a ZooKeeper server that does not run.</summary>
internal static class ZooKeeperFiles
{
    private const string Folder = "version-2";

    /// <summary>The first transaction of a cluster. That of a single server is 1.</summary>
    private const long FirstZxidOfCluster = 0x1_0000_0001;

    /// <summary>Creates the data directory of one member of a new cluster. Every member needs the same files.</summary>
    /// <param name="directories">The data directory of ZooKeeper, and that of its logs if it is another one.</param>
    /// <param name="node">Name, directory and members of the new cluster.</param>
    /// <param name="skippedZxids">The distance between the last old zxid and the first new one.</param>
    /// <exception cref="BackupException">A file is damaged or missing, or the new directory is not empty.</exception>
    public static ImportSummary Import(IEnumerable<string> directories, NodeHostOptions node, long skippedZxids) =>
        Import(directories, node, skippedZxids, allowsMissingWrites: false);

    /// <summary>Creates the data directory of one member of a new cluster. Every member needs the same files.</summary>
    /// <param name="directories">The data directory of ZooKeeper, and that of its logs if it is another one.</param>
    /// <param name="node">Name, directory and members of the new cluster.</param>
    /// <param name="skippedZxids">The distance between the last old zxid and the first new one.</param>
    /// <param name="allowsMissingWrites">Whether to import files that may lack writes, as ZooKeeper would.</param>
    /// <exception cref="BackupException">A file is damaged or missing, or the new directory is not empty.</exception>
    public static ImportSummary Import(
        IEnumerable<string> directories, NodeHostOptions node, long skippedZxids, bool allowsMissingWrites)
    {
        List<string> notes = [];
        var tree = Read(directories, notes, allowsMissingWrites);
        var summary = new ImportSummary(tree.Nodes.Count, tree.Sessions.Count, tree.Zxids.Last, notes);
        ImportedGroup.Create(new ZooKeeperStore(new()).Group, tree, node, skippedZxids);
        return summary;
    }

    internal static TreeState Read(
        IEnumerable<string> directories, List<string> notes, bool allowsMissingWrites = false)
    {
        try
        {
            var files = directories
                .Select(static path =>
                    Path.Combine(path, Folder) is var below && Directory.Exists(below) ? below
                    : Directory.Exists(path) ? path
                    : throw new InvalidDataException($"{path} is no directory. Name the dataDir of zoo.cfg"))
                .Distinct().SelectMany(Directory.GetFiles).ToList();
            List<string> doubts = [];
            var (tree, zxid) = Read(Named("snapshot", files), Named("log", files), notes, doubts);
            if (doubts.Count > 0 && !allowsMissingWrites)
            {
                throw new InvalidDataException(
                    $"writes may be missing. {string.Join(' ', doubts)} To import what is there, add "
                    + "--allow-missing-writes");
            }
            notes.AddRange(doubts.Select(static doubt => $"Writes may be missing. {doubt}"));
            return tree.Finish(doubts.Count > 0 ? Math.Max(zxid, tree.NewestZxid) : zxid, notes);
        }
        catch (Exception e) when (IsOfFile(e))
        {
            // The notes say why an older snapshot is used, for which the logs may not suffice.
            throw new BackupException(
                string.Join(' ', [$"the files of ZooKeeper: {e.Message.TrimEnd('.')}.", .. notes]), e);
        }
    }

    private static (ImportedTree Tree, long Zxid) Read(
        List<NamedFile> snapshots, List<NamedFile> logs, List<string> notes, List<string> doubts)
    {
        var (tree, snapshot) = ReadNewest(snapshots, notes);
        if (snapshot is null && logs.Count == 0)
        {
            throw new InvalidDataException($"there is no snapshot and no log. Name the directory that has {Folder}");
        }
        var start = snapshot?.Zxid ?? 0;
        var replay = new LogReplay(tree, start, notes);
        replay.Expected.UnionWith(snapshots.Select(static each => each.Zxid).Where(zxid => zxid > start));
        foreach (var log in logs.Skip(logs.FindLastIndex(each => each.Zxid <= start)))
        {
            try
            {
                using var stream = Open(log.Path);
                replay.Apply(new JuteStream(stream));
            }
            catch (EndOfStreamException)
            {
                doubts.Add($"{log.Path} ends within the record after 0x{replay.Last:x}; copy it again if it is cut.");
            }
            catch (Exception e) when (IsOfFile(e))
            {
                var lacksStart = snapshots.Count == 0 && replay.First is null;
                throw new InvalidDataException(
                    $"{log.Path}: {e.Message}{(lacksStart ? ", and there is no snapshot. Name the dataDir too" : "")}",
                    e);
            }
        }
        // A snapshot can be long out of date, so a forgotten directory would silently lose writes.
        doubts.AddRange(
            logs.Count == 0 ? ["There is no log; if ZooKeeper has a dataLogDir, name it too."]
            : snapshot is null && replay.First is not (1 or FirstZxidOfCluster)
                ? ["There is no snapshot, and the logs do not begin with the first zxid; name the dataDir too."]
            : replay.Expected.Count > 0
                ? [$"The logs lack 0x{replay.Expected.Max():x}, at which an unreadable snapshot was taken."]
            : replay.Last < tree.NewestZxid ? ["The snapshot is newer than the logs, so the last log is missing."]
            : []);
        return (tree, replay.Last);
    }

    /// <summary>
    /// Like ZooKeeper, reads the newest snapshot that is valid. If all are incomplete, or ZooKeeper 3.4 has written
    /// none yet, the logs begin at the initial tree.
    /// </summary>
    private static (ImportedTree Tree, NamedFile? Snapshot) ReadNewest(List<NamedFile> snapshots, List<string> notes)
    {
        var isDamaged = false;
        foreach (var snapshot in Enumerable.Reverse(snapshots))
        {
            try
            {
                var tree = new ImportedTree();
                using var stream = Open(snapshot.Path);
                tree.ReadSnapshot(new JuteStream(stream));
                return (tree, snapshot);
            }
            catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
            {
                isDamaged |= e is InvalidDataException;
                var cause = e is InvalidDataException ? e.Message : "it is incomplete";
                notes.Add($"{snapshot.Path} is not used: {cause}.");
            }
        }
        return isDamaged ? throw new InvalidDataException("no snapshot can be read") : (ImportedTree.Initial(), null);
    }

    private static bool IsOfFile(Exception e) =>
        e is InvalidDataException or IOException or UnauthorizedAccessException;

    /// <summary>The files of one kind, in the order of the zxids in their names.</summary>
    private static List<NamedFile> Named(string kind, List<string> files) =>
    [
        .. from path in files
           let parts = Path.GetFileName(path).Split('.')
           where parts[0] == kind && parts.Length > 1 && new FileInfo(path).Length > 0
               && long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _)
           let zxid = Convert.ToInt64(parts[1], 16)
           orderby zxid
           select new NamedFile(zxid, path),
    ];

    private static Stream Open(string path) => Path.GetExtension(path) switch
    {
        ".snappy" => throw new InvalidDataException(
            "Snappy is not read. Start ZooKeeper once without snapshot.compression.method, so that it writes another"),
        ".gz" => new BufferedStream(new GZipStream(File.OpenRead(path), CompressionMode.Decompress)),
        _ => File.OpenRead(path),
    };

    private sealed record NamedFile(long Zxid, string Path);
}
