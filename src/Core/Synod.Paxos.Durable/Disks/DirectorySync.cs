using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>Makes created, renamed and deleted names of a directory durable.</summary>
internal static partial class DirectorySync
{
    private const int LinuxCloseOnExec = 0x80000;
    private const int MacCloseOnExec = 0x1000000;
    private const uint WindowsWrite = 0x40000000;

    /// <summary>FILE_FLAG_BACKUP_SEMANTICS. Without it Windows opens no directory.</summary>
    private const uint WindowsDirectory = 0x02000000;

    /// <summary>Syncs the directory itself.</summary>
    /// <param name="path">The directory.</param>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Run(string path)
    {
        try
        {
            using var directory = Open(path);
            FileSync.Run(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"sync of directory {path}: {e.Message}", e.HResult);
        }
    }

    /// <summary>
    /// Like <see cref="Run"/>, for the folder of a saved file. Some shares cannot sync a directory, because their
    /// server stores each name at once. A data directory must not use this.
    /// </summary>
    /// <exception cref="IOException">The sync failed for another reason.</exception>
    public static void RunIfSupported(string path)
    {
        try
        {
            Run(path);
        }
        catch (IOException e) when (DiskErrors.IsUnsupported(e))
        {
            // The file itself is synced, and nothing more can be done for its name.
        }
    }

    /// <summary>.NET refuses to open a directory as a file.</summary>
    private static SafeFileHandle Open(string path)
    {
        var closeOnExec = OperatingSystem.IsLinux() ? LinuxCloseOnExec : OperatingSystem.IsMacOS() ? MacCloseOnExec : 0;
        var handle = OperatingSystem.IsWindows()
            ? OpenOnWindows(
                path, WindowsWrite, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, WindowsDirectory, 0)
            : OpenToRead(path, closeOnExec);
        return handle == -1
            ? throw new IOException(Marshal.GetLastPInvokeErrorMessage(), Marshal.GetLastPInvokeError())
            : new SafeFileHandle(handle, ownsHandle: true);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenToRead(string path, int flags);

    [LibraryImport(
        "kernel32", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial nint OpenOnWindows(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);
}
