using System.Text;
using Synod.Storage.Disks;

namespace Synod.Hosting.Upkeep;

/// <summary>
/// Notices that the disk of the backups is no longer mounted. The folder then still exists, but on the disk below it.
/// A note in the data directory remembers the mount across restarts. Each call can block.
/// </summary>
internal sealed class BackupMount(string folder, string dataDirectory, IFileSystem files)
{
    private const char Separator = '\0';

    private readonly string _note = Path.Combine(dataDirectory, "backup-mount");

    /// <exception cref="IOException">The folder has left the mount on which it was.</exception>
    public void Require()
    {
        var present = Volume.MountPointOf(folder);
        var noted = Encoding.UTF8.GetString(files.ReadAll(_note) ?? []).Split(Separator) is [var path, var mount, ""]
            && path == folder ? mount : "";
        if (present.Length < noted.Length)
        {
            throw new IOException($"{noted} is not mounted. Mount it, or delete {_note} if that is intended");
        }
        if (present != noted)
        {
            files.Write(_note, [Encoding.UTF8.GetBytes($"{folder}{Separator}{present}{Separator}")]);
        }
    }
}
