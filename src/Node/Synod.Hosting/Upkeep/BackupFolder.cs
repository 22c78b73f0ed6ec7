using Microsoft.Extensions.Logging;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>The folder of scheduled backups, which other members and clusters can share. Each call can block.</summary>
internal sealed class BackupFolder(BackupPlan plan, IFileSystem files, ILogger log)
{
    private const string UnfinishedMark = ".unfinished-";
    private const int LinuxWouldBlock = 11;
    private const int MacWouldBlock = 35;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);

    private static readonly int LockIsHeld = OperatingSystem.IsWindows() ? WindowsSharingViolation
        : OperatingSystem.IsMacOS() ? MacWouldBlock : LinuxWouldBlock;

    /// <summary>Whether a folder would be lost with the data directory, which a restore needs empty.</summary>
    public static bool IsWithin(string folder, string dataDirectory)
    {
        var way = Path.GetRelativePath(dataDirectory, folder);
        return !Path.IsPathRooted(way) && way.Split(Path.DirectorySeparatorChar)[0] != "..";
    }

    /// <summary>The backups of all clusters.</summary>
    public List<BackupName> List() => [.. Names().Select(BackupName.Parse).OfType<BackupName>()];

    /// <summary>Writes and verifies the backup of the present period, unless it exists. Then it prunes.</summary>
    /// <returns>The file of the period; null while another member writes it.</returns>
    public async Task<BackupName?> CoverAsync(BackupStamp now, Func<Stream, Task> write, CancellationToken stop)
    {
        using var held = TryLock(now);
        if (held is null)
        {
            return null;
        }
        if (List().Find(file => plan.Covers(file.Stamp, now)) is not { } name)
        {
            name = await WriteAsync(now, write, stop).ConfigureAwait(false);
        }
        else if (plan.Surplus(List(), name).Count > 0)
        {
            // Its writer has not pruned, and the file can have changed since it was verified.
            Verify(PathOf(name.ToString()), stop);
        }
        else
        {
            return name;
        }
        files.SyncDirectory(plan.Directory);
        foreach (var path in plan.Surplus(List(), name).Select(old => PathOf(old.ToString())))
        {
            files.Delete(path);
            log.BackupDeleted(path);
        }
        return name;
    }

    private static BackupSummary Verify(string path, CancellationToken stop)
    {
        using var file = File.OpenRead(path);
        return new ArchiveReader(file, null, stop).ReadAll(static _ => { });
    }

    private async Task<BackupName> WriteAsync(BackupStamp now, Func<Stream, Task> write, CancellationToken stop)
    {
        var start = $".{now.Prefix}{UnfinishedMark}";
        foreach (var leftover in Names().Where(name => name.StartsWith(start, StringComparison.Ordinal)))
        {
            files.Delete(PathOf(leftover));
        }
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

    private IReadOnlyList<string> Names() => files.FilesIn(plan.Directory);

    private string PathOf(string name) => Path.Combine(plan.Directory, name);
}
