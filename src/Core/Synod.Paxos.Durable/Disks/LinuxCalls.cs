using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>System calls that .NET does not provide: data-only sync, file modes and flags, locks.</summary>
[SupportedOSPlatform("linux")]
internal static partial class LinuxCalls
{
    internal const int InvalidArgument = 22;

    private const string C = "libc";
    private const int ReadWrite = 0x2;
    private const int Create = 0x40;
    private const int Truncate = 0x200;
    private const int CloseOnExec = 0x80000;
    private const int OwnerOnly = 0x180; // 0600
    private const int LockExclusive = 2;
    private const int LockWithoutWaiting = 4;
    private const int WouldBlock = 11;
    private const int SetStatusFlags = 4;
    private const int NotNeeded = 4; // POSIX_FADV_DONTNEED
    private const uint Btrfs = 0x9123683E;
    private const int NoCopyOnWrite = 0x800000;
    private const int CompressionFlags = 0x4 | 0x400;
    private const int NotPermitted = 1;
    private const int NotSupported = 95;

    // FS_IOC_GETFLAGS and FS_IOC_SETFLAGS contain the size of a C long.
    private static readonly nuint s_getFileFlags = 0x80006601 | ((nuint)nint.Size << 16);
    private static readonly nuint s_setFileFlags = 0x40006602 | ((nuint)nint.Size << 16);

    /// <summary>O_DIRECT, whose value depends on the processor; 0 if it is not known.</summary>
    private static readonly int s_direct = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 0x4000,
        Architecture.Arm64 => 0x10000,
        _ => 0,
    };

    internal static SafeFileHandle OpenFile(string path, bool create, bool truncate)
    {
        var flags = ReadWrite | CloseOnExec | (create ? Create : 0) | (truncate ? Truncate : 0);
        return Opened(path, open(path, flags, OwnerOnly));
    }

    internal static void SyncData(SafeFileHandle handle)
    {
        if (fdatasync(handle) != 0)
        {
            throw Failed("fdatasync");
        }
    }

    /// <summary>Makes reads and writes of a handle bypass the page cache. Returns false if they cannot.</summary>
    internal static bool TryBypassCache(SafeFileHandle handle) =>
        s_direct != 0 && fcntl(handle, SetStatusFlags, s_direct) == 0;

    internal static void UseCache(SafeFileHandle handle)
    {
        if (fcntl(handle, SetStatusFlags, 0) != 0)
        {
            throw Failed("fcntl");
        }
    }

    /// <summary>Only advice. If the file system ignores or refuses it, reads come from the cache.</summary>
    internal static void DropCache(SafeFileHandle handle) => _ = posix_fadvise(handle, 0, 0, NotNeeded);

    /// <summary>Whether a file is on btrfs, and is not excluded from copy-on-write.</summary>
    internal static bool IsCopiedOnWrite(SafeFileHandle handle)
    {
        Span<uint> fields = stackalloc uint[64]; // The structure has 120 bytes, and begins with the type.
        return fstatfs(handle, fields) == 0 && fields[0] == Btrfs && (FlagsOf(handle) & NoCopyOnWrite) == 0;
    }

    /// <summary>Excludes an empty file from copy-on-write, if it is on btrfs.</summary>
    internal static void OverwriteInPlace(SafeFileHandle handle)
    {
        if (!IsCopiedOnWrite(handle))
        {
            return;
        }
        // Compressed files are always copied. A file inherits the flags of compression from its directory.
        var flags = (FlagsOf(handle) & ~CompressionFlags) | NoCopyOnWrite;
        if (ioctl(handle, s_setFileFlags, ref flags) != 0 && Marshal.GetLastPInvokeError() is not (InvalidArgument
            or NotPermitted or NotSupported)) // Zoned devices refuse the flag. They work while they have space.
        {
            throw Failed("FS_IOC_SETFLAGS");
        }
    }

    /// <summary>Returns false if another process, or another handle of this process, has the lock.</summary>
    internal static bool TryLock(SafeFileHandle handle)
    {
        if (flock(handle, LockExclusive | LockWithoutWaiting) == 0)
        {
            return true;
        }
        return Marshal.GetLastPInvokeError() == WouldBlock ? false : throw Failed("flock");
    }

    /// <summary>Reads <c>f_files</c> and <c>f_favail</c> at their places in a 64-bit process.</summary>
    internal static (ulong All, ulong Free) CountInodes(string path)
    {
        Span<ulong> fields = stackalloc ulong[32]; // The structure has 14 such fields.
        return statvfs(path, fields) == 0 ? (fields[5], fields[7]) : throw Failed($"statvfs of {path}");
    }

    private static int FlagsOf(SafeFileHandle handle)
    {
        var flags = 0;
        return ioctl(handle, s_getFileFlags, ref flags) == 0 ? flags : throw Failed("FS_IOC_GETFLAGS");
    }

    private static SafeFileHandle Opened(string path, int descriptor) =>
        descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failed($"open of {path}");

    private static IOException Failed(string what)
    {
        var error = Marshal.GetLastPInvokeError();
        return new IOException($"{what}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

#pragma warning disable IDE1006, SYSLIB1092 // The names are those of the system calls.
    [LibraryImport(C, SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport(C, SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle handle);

    [LibraryImport(C, SetLastError = true)]
    private static partial int fcntl(SafeFileHandle handle, int command, int argument);

    [LibraryImport(C, SetLastError = true)]
    private static partial int fstatfs(SafeFileHandle handle, Span<uint> fields);

    [LibraryImport(C, SetLastError = true)]
    private static partial int ioctl(SafeFileHandle handle, nuint request, ref int flags);

    [LibraryImport(C, SetLastError = true)]
    private static partial int flock(SafeFileHandle handle, int operation);

    [LibraryImport(C, SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, Span<ulong> fields);

    [LibraryImport(C)]
    private static partial int posix_fadvise(SafeFileHandle handle, nint offset, nint length, int advice);
#pragma warning restore IDE1006, SYSLIB1092
}
