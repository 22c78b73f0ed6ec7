namespace Synod.Storage.Disks;

/// <summary>Classifies the I/O errors of the operating systems.</summary>
internal static class DiskErrors
{
    private const int UnixNoSuchFile = 2;
    private const int UnixInvalidArgument = 22;
    private const int LinuxNotSupported = 95;
    private const int MacNotSupported = 45;
    private const int WindowsInvalidFunction = unchecked((int)0x80070001);
    private const int WindowsNotSupported = unchecked((int)0x80070032);
    private const int UnixFileTableFull = 23;
    private const int UnixTooManyOpenFiles = 24;
    private const int LinuxNoSpace = 28;
    private const int LinuxOverQuota = 122;
    private const int MacOverQuota = 69;
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);

    /// <summary>Whether the process or the system had no free file descriptor. The file itself is intact.</summary>
    public static bool IsOutOfDescriptors(Exception e) =>
        !OperatingSystem.IsWindows() && e.HResult is UnixFileTableFull or UnixTooManyOpenFiles;

    internal static bool IsMissing(Exception e) =>
        e is FileNotFoundException || (!OperatingSystem.IsWindows() && e.HResult == UnixNoSuchFile);

    internal static bool IsOutOfSpace(Exception e) => OperatingSystem.IsWindows()
        ? e.HResult is WindowsDiskFull or WindowsHandleDiskFull
        : e.HResult is LinuxNoSpace || e.HResult == (OperatingSystem.IsMacOS() ? MacOverQuota : LinuxOverQuota);

    internal static bool IsUnsupported(Exception e) => OperatingSystem.IsWindows()
        ? e.HResult is WindowsInvalidFunction or WindowsNotSupported
        : e.HResult is UnixInvalidArgument
            || e.HResult == (OperatingSystem.IsMacOS() ? MacNotSupported : LinuxNotSupported);

    /// <summary>Whether an exception comes from the file system.</summary>
    public static bool IsFailure(Exception e) => e is IOException or UnauthorizedAccessException;
}
