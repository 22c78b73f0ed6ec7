using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

/// <summary>System calls that .NET does not provide: data-only sync, directory sync, file modes, locks.</summary>
[SupportedOSPlatform("linux")]
internal static partial class LinuxCalls
{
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

    internal static void SyncDirectory(string path)
    {
        using var handle = Opened(path, open(path, CloseOnExec, 0)); // Directories are opened read-only.
        if (fsync(handle) != 0)
        {
            throw Failed($"fsync of directory {path}");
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
    private static partial int fsync(SafeFileHandle handle);

    [LibraryImport(C, SetLastError = true)]
    private static partial int flock(SafeFileHandle handle, int operation);

    [LibraryImport(C, SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, Span<ulong> fields);
#pragma warning restore IDE1006, SYSLIB1092
}
