using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>
/// Makes the content of a file durable. <see cref="RandomAccess.FlushToDisk"/> is used only on Windows: elsewhere,
/// it ignores some errors, such as that of a file system that has become read-only after a fault.
/// </summary>
internal static partial class FileSync
{
    /// <summary>F_FULLFSYNC. On macOS, <c>fsync</c> leaves the data in the cache of the drive.</summary>
    private const int MacFullSync = 51;

    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int NoSuchControl = 25;
    private const int MacNotSupported = 45;

    /// <summary>Syncs a file.</summary>
    /// <exception cref="IOException">The sync failed. The content may be lost, even if a later sync succeeds.</exception>
    public static void Run(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }
        Run(OperatingSystem.IsMacOS() ? () => ErrorOf(Control(file, MacFullSync)) : null, () => ErrorOf(Sync(file)));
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

    /// <summary>
    /// Uses the plain sync only if there is no full one, as on network file systems. After a failed full sync, its
    /// success would prove nothing. Both functions return the number of the error, or 0.
    /// </summary>
    internal static void Run(Func<int>? fullSync, Func<int> plainSync)
    {
        var (call, error) = ("F_FULLFSYNC", fullSync is null ? MacNotSupported : Uninterrupted(fullSync));
        if (error is MacNotSupported or InvalidArgument or NoSuchControl)
        {
            (call, error) = ("fsync", Uninterrupted(plainSync));
        }
        if (error != 0)
        {
            throw new IOException($"{call}: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    private static int Uninterrupted(Func<int> call)
    {
        int error;
        do
        {
            error = call();
        }
        while (error == Interrupted);
        return error;
    }

    private static int ErrorOf(int result) => result == -1 ? Marshal.GetLastPInvokeError() : 0;

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle file);

    // Without a third argument, because Apple's processors pass variable arguments in another way than .NET does.
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, int command);
}
