using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>
/// Makes the content of a file durable. <see cref="RandomAccess.FlushToDisk"/> alone is not enough: on Linux, .NET 10
/// returns normally after <c>fsync</c> has failed.
/// </summary>
public static partial class FileSync
{
    /// <summary>Syncs a file.</summary>
    /// <exception cref="IOException">The sync failed. The content may be lost, even if a later sync succeeds.</exception>
    public static void Run(SafeFileHandle file)
    {
        if (!OperatingSystem.IsWindows() && Sync(file) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            throw new IOException($"fsync: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file); // On macOS only this call empties the cache of the drive.
        }
    }

    /// <summary>Writes the buffer of a stream, and syncs its file.</summary>
    /// <exception cref="IOException">The write or the sync failed.</exception>
    public static void Run(FileStream file)
    {
        file.Flush();
        if (file.CanSeek) // A pipe cannot be synced.
        {
            Run(file.SafeFileHandle);
        }
    }

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle file);
}
