using System.Runtime.InteropServices;

namespace Synod.Storage.Disks;

/// <summary>
/// Measures the volume that has a directory. On Windows, <see cref="DriveInfo"/> looks only at the letter of a path. It
/// would measure the wrong disk behind a junction or a mounted folder, and throw for a path without a letter.
/// </summary>
internal static partial class Volume
{
    /// <summary>The bytes that this process may still use, and the size.</summary>
    /// <exception cref="IOException">The directory cannot be examined.</exception>
    public static (long FreeBytes, long TotalBytes) Of(string directory)
    {
        var path = Path.GetFullPath(directory);
        if (!OperatingSystem.IsWindows())
        {
            var drive = new DriveInfo(path);
            return (drive.AvailableFreeSpace, drive.TotalSize);
        }
        // The name of a share must end with the separator.
        return MeasureOnWindows(path.TrimEnd('\\') + '\\', out var free, out var total, 0)
            ? (free, total)
            : throw new IOException($"the space of {path} is unknown: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>
    /// The directory at which the file system of a full path begins. The path need not exist. A second mount of the
    /// same file system does not count, because systemd makes those. Only Linux tells; elsewhere this is the root.
    /// </summary>
    public static string MountPointOf(string path)
    {
        path = Path.TrimEndingDirectorySeparator(path);
        while (Path.GetDirectoryName(path) is { } parent)
        {
            if (OperatingSystem.IsLinux() && LinuxCalls.DeviceOf(path) is { } own && own != LinuxCalls.DeviceOf(parent))
            {
                break;
            }
            path = parent;
        }
        return path;
    }

    [LibraryImport(
        "kernel32", EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true,
        StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool MeasureOnWindows(string directory, out long free, out long total, nint freeOfAllUsers);
}
