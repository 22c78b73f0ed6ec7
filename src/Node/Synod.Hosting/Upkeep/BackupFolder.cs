using Microsoft.Extensions.Logging;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>The folder of scheduled backups, which other members and clusters can share. Each call can block.</summary>
internal sealed class BackupFolder(BackupPlan plan, IFileSystem files, ILogger log)
{
    private const string UnfinishedMark = ".unfinished-";
    private const string DamagedEnding = ".damaged";
    private const int LoggedMax = 100;
    private const int LinuxWouldBlock = 11;
    private const int MacWouldBlock = 35;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);

    private static readonly int LockIsHeld = OperatingSystem.IsWindows() ? WindowsSharingViolation
        : OperatingSystem.IsMacOS() ? MacWouldBlock : LinuxWouldBlock;

    /// <summary>Each failure to free space is logged once, because it repeats every few seconds.</summary>
    private readonly HashSet<string> _logged = [];

    /// <summary>The file that this process has verified last.</summary>
    private BackupName? _verified;

    /// <summary>Whether a folder would be lost with the data directory, which a restore needs empty.</summary>
    public static bool IsWithin(string folder, string dataDirectory)
    {
        var way = Path.GetRelativePath(dataDirectory, folder);
        return !Path.IsPathRooted(way) && way.Split(Path.DirectorySeparatorChar)[0] != "..";
    }

    /// <summary>Verifies the backup of the present period, and writes it first if it is missing or damaged.</summary>
    /// <returns>The file of the period; null while another member uses the folder.</returns>
    public async Task<BackupName?> CoverAsync(
        BackupStamp now, Action makeRoom, Func<Stream, Task> write, CancellationToken stop)
    {
        using var held = TryLock(now);
        if (held is null)
        {
            return null;
        }
        var name = List().Find(file => plan.Covers(file.Stamp, now) && IsIntact(file, stop));
        name ??= await WriteAsync(now, makeRoom, write, stop).ConfigureAwait(false);
        _verified = name;
        DirectorySync.RunIfSupported(plan.Directory);
        return name;
    }

    /// <summary>Deletes the files that a result of <see cref="CoverAsync"/> replaces.</summary>
    public void Prune(BackupName verified) => plan.Surplus(List(), verified).ForEach(Delete);

    /// <summary>The files of this cluster, the oldest first. Later ones are from a clock that was wrong.</summary>
    public List<SavedBackup> FilesUpTo(BackupStamp now) =>
    [
        .. from name in List()
           where name.Stamp.Cluster == now.Cluster && name.Stamp.Time <= now.Time
           let file = new FileInfo(PathOf(name.ToString()))
           where file.Exists // Another member can have deleted it.
           orderby name.Stamp.Time
           select new SavedBackup(name, file.Length),
    ];

    /// <summary>Like <see cref="MakeRoom"/> between two backups, unless another member uses the folder.</summary>
    public void GiveWay(BackupStamp now, BackupRoom room, List<BackupName> surplus, CancellationToken stop)
    {
        using var held = TryLock(now);
        if (held is not null)
        {
            MakeRoom(room, surplus, stop);
        }
    }

    /// <summary>Deletes old files, but only while the newest one is intact. The caller has the lock.</summary>
    public void MakeRoom(BackupRoom room, List<BackupName> surplus, CancellationToken stop) => TryFree(() =>
    {
        if (surplus.Count > 0 && room.Files[^1].Name is var newest && (newest == _verified || IsIntact(newest, stop)))
        {
            _verified = newest;
            surplus.ForEach(old => TryFree(() => Delete(old)));
        }
    });

    private static BackupSummary Verify(string path, CancellationToken stop)
    {
        using var file = File.OpenRead(path);
        return new ArchiveReader(file, null, stop).ReadAll(static _ => { });
    }

    /// <summary>A name proves nothing, because the server of a mount can lose what it has acknowledged.</summary>
    private bool IsIntact(BackupName name, CancellationToken stop)
    {
        var path = PathOf(name.ToString());
        try
        {
            Verify(path, stop);
            return true;
        }
        catch (BackupException e)
        {
            // Under its name, it would count among the files that stay. Parts of it can still be restored.
            files.Move(path, path + DamagedEnding);
            log.BackupSetAside(path + DamagedEnding, e.Message);
            return false;
        }
    }

    /// <summary>An old file that cannot be read or deleted would otherwise stop all later backups.</summary>
    private void TryFree(Action free)
    {
        try
        {
            free();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            if (_logged.Count < LoggedMax && _logged.Add(e.Message))
            {
                log.BackupKeepsRoom(e.Message);
            }
        }
    }

    private void Delete(BackupName old)
    {
        var path = PathOf(old.ToString());
        files.Delete(path);
        log.BackupDeleted(path);
    }

    private async Task<BackupName> WriteAsync(
        BackupStamp now, Action makeRoom, Func<Stream, Task> write, CancellationToken stop)
    {
        var start = $".{now.Prefix}{UnfinishedMark}";
        foreach (var leftover in Names().Where(name => name.StartsWith(start, StringComparison.Ordinal)))
        {
            TryFree(() => files.Delete(PathOf(leftover)));
        }
        makeRoom();
        // Some file systems ignore locks. With one name, a member could then publish another member's half of a file.
        var unfinished = PathOf($"{start}{Guid.NewGuid():N}");
        try
        {
            var file = SecretFile.Create(unfinished);
            await using (file.ConfigureAwait(false))
            {
                await write(file).ConfigureAwait(false);
                file.Flush(flushToDisk: true);
            }
            var name = new BackupName(now, LacksContent: Verify(unfinished, stop).Warning is not null);
            var path = PathOf(name.ToString());
            files.Move(unfinished, path);
            log.BackupSaved(path);
            return name;
        }
        finally
        {
            files.Delete(unfinished);
        }
    }

    /// <summary>The lock ends with its process. Its file stays, because two members could otherwise lock two.</summary>
    private FileStream? TryLock(BackupStamp now)
    {
        Directory.CreateDirectory(plan.Directory);
        try
        {
            return File.Open(PathOf($".{now.Prefix}.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (e.HResult == LockIsHeld)
        {
            return null;
        }
    }

    private List<BackupName> List() => [.. Names().Select(BackupName.Parse).OfType<BackupName>()];

    private IReadOnlyList<string> Names() => files.FilesIn(plan.Directory);

    private string PathOf(string name) => Path.Combine(plan.Directory, name);
}
