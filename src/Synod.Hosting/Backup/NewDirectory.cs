using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Cluster;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.Paxos;
using Synod.Registers.Storage;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Values;

namespace Synod.Hosting.Backup;

/// <summary>
/// Creates the data directory of one founder of a new cluster, with stores that are not empty. The directory gets a new
/// identity, so it has no promises of the old cluster, and members of the old cluster cannot join.
/// </summary>
internal sealed class NewDirectory
{
    /// <summary>Exists until the directory is complete, so that no node starts with a part of the stores.</summary>
    private const string UnfinishedName = "restoring";

    private readonly NodeHostOptions _options;
    private readonly LockedDirectory _files;
    private DirectoryRecord _record;

    private NewDirectory(NodeHostOptions options, LockedDirectory files, long skippedRevisions)
    {
        (_options, _files, SkippedRevisions) = (options, files, skippedRevisions);
        _record = NewRecord();
    }

    /// <summary>Writes the bytes of a first snapshot for a node. The flag is true for the last ones.</summary>
    public delegate void SnapshotSource(NodeOptions options, Action<ReadOnlyMemory<byte>, bool> write);

    /// <summary>The distance between the last old revision and the first new one.</summary>
    public long SkippedRevisions { get; }

    private ValueFiles Values => field ??= new ValueFiles(_files.OpenDisk(), Timeout.InfiniteTimeSpan);

    /// <summary>Creates the directory. After an exception it is empty again.</summary>
    /// <exception cref="BackupException">The directory is in use, or a disk operation has failed.</exception>
    public static void Create(NodeHostOptions options, long skippedRevisions, Action<NewDirectory> fill)
    {
        try
        {
            RequireEmpty(options.DataDirectory);
            using var files = new LockedDirectory(options.DataDirectory);
            new NewDirectory(options, files, skippedRevisions).Fill(fill);
        }
        catch (Exception e) when (OfflineFiles.IsFailure(e))
        {
            throw new BackupException(e.Message, e);
        }
    }

    /// <exception cref="BackupException">The directory has files.</exception>
    public static void RequireEmpty(string path)
    {
        // A file system that is mounted for the node has this directory.
        if (Directory.Exists(path)
            && Directory.EnumerateFileSystemEntries(path).Any(static entry => Path.GetFileName(entry) != "lost+found"))
        {
            throw new BackupException($"the directory {path} is not empty; name a new or empty one");
        }
    }

    /// <exception cref="NodeStartException">A restore or recovery of the node's directory has not ended.</exception>
    public static void RefuseUnfinished(NodeHostOptions options)
    {
        if (Has(UnfinishedName))
        {
            throw new NodeStartException(
                $"the restore into {options.DataDirectory} has not ended. If it no longer runs, empty the directory, "
                + "and restore it again");
        }
        if (Has(RecoveryNote.Name))
        {
            throw new NodeStartException(
                $"the recovery of {options.DataDirectory} has not ended. Run synod recover again");
        }

        bool Has(string name) =>
            options.FilesInMemory is null && File.Exists(Path.Combine(options.DataDirectory, name));
    }

    public LockedDirectory OpenBelow(string name) => new(Path.Combine(_files.Path, name));

    /// <summary>Creates an empty store. The stores that it builds keep their long values in this directory.</summary>
    public IStateMachine NewKeys() => OrderedStore.WithFiles(OfflineFiles.Limits.Values, Values);

    public void RequireFormat5() => _record = _record with { HasValueFiles = true };

    public void AddKeys(RestorableState state)
    {
        if (state.ReadValues(Values, OfflineFiles.Limits.Values))
        {
            RequireFormat5();
        }
        WriteSnapshot(
            _files, _record, 0, state.Slot, (options, write) => state.Restore(options, SkippedRevisions, write));
    }

    public void AddGroup(StoreName group, Slot slot, SnapshotSource source)
    {
        using var files = new LockedDirectory(Path.Combine(GroupHost.DirectoryOfAll(_options), group.Text));
        var record = NewRecord();
        WriteSnapshot(files, record, group.Number, slot, source);
        OfflineFiles.Write(files, GroupOrder.FileName, [(byte)group.Number]);
        Save(files, record);
    }

    public void AddRegisters(string name, Action<RegisterFiles> fill)
    {
        using var files = OpenBelow(name);
        fill(OfflineFiles.OpenRegisters(files, _record.Identity, mustExist: false));
        OfflineFiles.Write(_files, RegisterHost.MarkersOf(name)[0], []);
    }

    private static void Save(LockedDirectory files, DirectoryRecord record) =>
        new DataDirectory(files.OpenDisk()).Save(record, static () => Thread.Yield());

    private DirectoryRecord NewRecord() => NodeDirectory.NewRecord(
        ClusterIdentity.IdOf(_options), ClusterIdentity.MembersOf(_options).Single(m => m.Name == _options.Name).Id,
        _options.Name);

    private void Fill(Action<NewDirectory> fill)
    {
        if (!OperatingSystem.IsWindows())
        {
            // Other users may have access to a directory that already existed.
            File.SetUnixFileMode(
                _files.Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        var isComplete = false;
        try
        {
            OfflineFiles.Write(_files, UnfinishedName, []);
            fill(this);
            Save(_files, _record);
            isComplete = true;
        }
        finally
        {
            if (!isComplete)
            {
                _files.Dispose();
                DeleteStores();
            }
            File.Delete(Path.Combine(_files.Path, UnfinishedName));
            DirectorySync.Run(_files.Path);
        }
    }

    /// <summary>The directory was empty, so everything in it belongs to this restore.</summary>
    private void DeleteStores()
    {
        foreach (var entry in new DirectoryInfo(_files.Path).GetFileSystemInfos())
        {
            if (entry is DirectoryInfo { Name: not "lost+found" } below)
            {
                below.Delete(recursive: true);
            }
            else if (entry is FileInfo { Name: not UnfinishedName })
            {
                entry.Delete();
            }
        }
    }

    private void WriteSnapshot(
        LockedDirectory files, DirectoryRecord record, uint group, Slot slot, SnapshotSource source)
    {
        var options = new NodeOptions
        {
            Self = record.Node,
            ClusterId = record.ClusterId,
            Identity = record.Identity,
            Members = ClusterIdentity.MembersOf(_options),
            Group = group,
        };
        source(options, OfflineFiles.OpenSnapshot(files, slot));
    }
}
