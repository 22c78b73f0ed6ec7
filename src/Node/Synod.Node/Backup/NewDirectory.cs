using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Node.Directories;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Node.Backup;

/// <summary>
/// Creates the data directory of one founder of a new cluster, with stores that are not empty. The directory gets a new
/// identity, so it has no promises of the old cluster, and members of the old cluster cannot join.
/// </summary>
internal sealed class NewDirectory
{
    /// <summary>Exists until the directory is complete, so that no node starts with a part of the stores.</summary>
    public const string UnfinishedName = "restoring";

    /// <summary>A file system that is mounted for the node has this directory.</summary>
    private const string MountMark = "lost+found";

    /// <summary>A start that has found no cluster to join leaves the file of the lock.</summary>
    public static IEnumerable<string> HarmlessNames => [MountMark, FileDisk.LockFile];

    private readonly NodeSettings _settings;

    private NewDirectory(Machine machine, NodeSettings settings, IDataFiles files)
    {
        (Offline, _settings, Files) = (new OfflineFiles(machine), settings, files);
        Record = NewRecord();
    }

    /// <summary>Writes the bytes of a first snapshot for a node. The flag is true for the last ones.</summary>
    public delegate void SnapshotSource(NodeOptions options, Action<ReadOnlyMemory<byte>, bool> write);

    /// <summary>The distance between the last old revision and the first new one; null for an epoch.</summary>
    public long? Bump { get; private init; }

    /// <summary>The revisions and slots that are skipped now. An epoch comes at the first start.</summary>
    public long SkippedRevisions => Bump ?? 0;

    /// <summary>The epoch by this machine's clock, for numbers in which the founders may differ.</summary>
    public Epoch OwnEpoch => Epoch.At(Machine.Time.GetUtcNow());

    /// <summary>Founders with different contents must refuse each other.</summary>
    public ulong ContentId { get; set; }

    /// <summary>Returns the settings that the node will have for a store, or null.</summary>
    public Func<StoreName, StorePlan?> PlanOf { get; set; } = static _ => null;

    public IReadOnlyList<InitialMember> Founders => _settings.Founders;

    public OfflineFiles Offline { get; }

    public Machine Machine => Offline.Machine;

    public IDataFiles Files { get; }

    /// <summary>The identity, which is saved at the end.</summary>
    public DirectoryRecord Record { get; private set; }

    /// <summary>Creates the directory. After an exception it is empty again.</summary>
    /// <exception cref="BackupException">The directory is in use, or a disk operation has failed.</exception>
    public static void Create(Machine machine, NodeSettings settings, long? bump, Action<NewDirectory> fill)
    {
        try
        {
            RequireEmpty(machine.Files, settings.DataDirectory);
            using var files = machine.Files.Lock(settings.DataDirectory);
            new NewDirectory(machine, settings, files) { Bump = bump }.Fill(fill);
        }
        catch (Exception e) when (OfflineFiles.IsFailure(e))
        {
            throw new BackupException(e.Message, e);
        }
    }

    /// <summary>Creates the directory of a founder with empty stores. It founds whatever its settings say.</summary>
    /// <inheritdoc cref="Create"/>
    public static void Init(Machine machine, NodeSettings settings)
    {
        var path = settings.DataDirectory;
        if (DamagedFiles.IdentityNames.Any(name => machine.Files.FileExists(Path.Combine(path, name))))
        {
            throw new BackupException(
                $"the directory {path} is not empty: it belongs to a member already, so start that with synod serve. "
                + "Only if its cluster has never run, you may empty it and prepare it with other settings");
        }
        Create(machine, settings, 0, static _ => { });
    }

    /// <exception cref="BackupException">The directory has files.</exception>
    public static void RequireEmpty(IFileSystem files, string path)
    {
        if (files.FilesIn(path).Concat(files.DirectoriesIn(path)).Except(HarmlessNames).Any())
        {
            throw new BackupException($"the directory {path} is not empty; name a new or empty one");
        }
    }

    /// <exception cref="NodeStartException">A restore or recovery of the directory has not ended.</exception>
    public static void RefuseUnfinished(IFileSystem files, string path)
    {
        if (files.IsInMemory)
        {
            return;
        }
        if (IsUnfinished(files, path) && !files.FileExists(Path.Combine(path, EpochStart.FileName)))
        {
            throw new NodeStartException(
                $"the restore into {path} has not ended. If it no longer runs, empty the directory, and restore it "
                + "again");
        }
        if (files.FileExists(Path.Combine(path, RecoveryNote.Name)))
        {
            throw new NodeStartException($"the recovery of {path} has not ended. Run synod recover again");
        }
    }

    /// <summary>Also while it waits for its epoch.</summary>
    public static bool IsUnfinished(IFileSystem files, string path) =>
        files.FileExists(Path.Combine(path, UnfinishedName));

    public static void Finish(IFileSystem files, string path)
    {
        files.Delete(Path.Combine(path, UnfinishedName));
        files.SyncDirectory(path);
    }

    public IDataFiles OpenBelow(string name) => Machine.Files.Lock(Path.Combine(Files.Path, name));

    public void RequireFormat(int format) => Record = Record.WithFormat(format);

    /// <summary>A record for a log with a directory of its own.</summary>
    public DirectoryRecord NewRecord() => NodeDirectory.NewRecord(Machine, _settings);

    public void WriteSnapshot(IDataFiles files, DirectoryRecord record, StoreName log, Slot slot, SnapshotSource source)
    {
        var options = new NodeOptions
        {
            Self = record.Node,
            ClusterId = record.ClusterId,
            Identity = record.Identity,
            Members = _settings.Founders,
            Group = log.Number,
        };
        source(options, Offline.OpenSnapshot(files, slot));
    }

    private void Fill(Action<NewDirectory> fill)
    {
        Machine.Files.Restrict(Files.Path); // Other users may have access to a directory that already existed.
        var isComplete = false;
        try
        {
            Offline.Write(Files, UnfinishedName, []);
            fill(this);
            new NodeDirectory(Machine, Files).Save(Record);
            if (Bump is null)
            {
                Offline.Write(Files, EpochStart.FileName, []);
            }
            isComplete = true;
        }
        finally
        {
            if (!isComplete)
            {
                Files.Dispose();
                DeleteStores(Machine.Files, Files.Path);
            }
            if (!isComplete || Bump is not null)
            {
                Finish(Machine.Files, Files.Path);
            }
        }
    }

    /// <summary>The directory was empty, so everything in it belongs to this restore.</summary>
    private static void DeleteStores(IFileSystem files, string path)
    {
        foreach (var name in files.DirectoriesIn(path).Except([MountMark]))
        {
            files.DeleteDirectory(Path.Combine(path, name));
        }
        foreach (var name in files.FilesIn(path).Except([UnfinishedName]))
        {
            files.Delete(Path.Combine(path, name));
        }
    }
}
