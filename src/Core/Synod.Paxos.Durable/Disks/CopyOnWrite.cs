using System.Runtime.Versioning;

namespace Synod.Storage.Disks;

/// <summary>
/// On btrfs an overwrite needs new space, unless the file was excluded from copy-on-write while it was empty. The
/// journal relies on overwrites when the disk is full.
/// </summary>
[SupportedOSPlatform("linux")]
internal static class CopyOnWrite
{
    /// <summary>Replaces a small file by one without copy-on-write. A full disk keeps the old one.</summary>
    /// <exception cref="IOException">The file cannot be read or replaced.</exception>
    public static void Exclude(string path)
    {
        if (!File.Exists(path))
        {
            return;
        }
        using var old = LinuxCalls.OpenFile(path, create: false, truncate: false);
        if (!LinuxCalls.IsCopiedOnWrite(old))
        {
            return;
        }
        var temporary = path + FileDisk.TemporaryEnding;
        try
        {
            using var copy = LinuxCalls.OpenFile(temporary, create: true, truncate: true);
            LinuxCalls.OverwriteInPlace(copy);
            RandomAccess.Write(copy, File.ReadAllBytes(path), 0);
            LinuxCalls.SyncData(copy);
            File.Move(temporary, path, overwrite: true);
        }
        catch (IOException e) when (DiskErrors.IsOutOfSpace(e))
        {
            File.Delete(temporary); // The next start tries again.
        }
    }
}
