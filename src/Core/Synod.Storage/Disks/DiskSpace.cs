namespace Synod.Storage.Disks;

/// <summary>What a file system can still take.</summary>
/// <param name="FreeBytes">The bytes that this process may use.</param>
/// <param name="Inodes">The most files and directories; 0 if there is no known limit.</param>
/// <param name="FreeInodes">How many of them this process may still create.</param>
internal readonly record struct DiskSpace(long FreeBytes, ulong Inodes, ulong FreeInodes)
{
    /// <summary>Measures the file system of a directory. Inodes are known only on 64-bit Linux.</summary>
    /// <exception cref="IOException">The directory cannot be examined.</exception>
    public static DiskSpace Of(string path)
    {
        var (inodes, free) = OperatingSystem.IsLinux() && Environment.Is64BitProcess
            ? LinuxCalls.CountInodes(path)
            : default;
        return new DiskSpace(Volume.Of(path).FreeBytes, inodes, free);
    }
}
