using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Storage.Disks;

// What tells one file from another. The kernel's statx is called by its number, because musl has no function for it
// before version 1.2.5. Its structure has 256 bytes on every processor.
internal static partial class LinuxCalls
{
    private const int StatusFields = 32;
    private const int WorkingDirectory = -100; // AT_FDCWD
    private const int EmptyPath = 0x1000;
    private const uint TypeField = 0x1;
    private const uint InodeField = 0x100;
    private const uint BirthField = 0x800; // STATX_BTIME

    // These are the places of the inode and of its device.
    private const int Inode = 4;
    private const int Device = 17;

    /// <summary>SYS_statx, whose value depends on the processor; null if it is not known.</summary>
    private static readonly nint? s_statx = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 332,
        Architecture.Arm64 or Architecture.RiscV64 or Architecture.LoongArch64 => 291,
        Architecture.Arm or Architecture.Armv6 => 397,
        Architecture.X86 or Architecture.Ppc64le => 383,
        Architecture.S390x => 379,
        _ => null,
    };

    /// <summary>The Unix time in nanoseconds at which a file was created; null if it is not known.</summary>
    internal static long? BirthOf(string path)
    {
        // The structure begins with the mask of its valid fields. These are the places of stx_btime.
        const int Seconds = 10, Nanoseconds = 11;
        Span<ulong> fields = stackalloc ulong[StatusFields];
        return s_statx is { } statx
            && syscall(statx, WorkingDirectory, path, 0, BirthField, fields) == 0
            && (fields[0] & BirthField) != 0
                ? unchecked(((long)fields[Seconds] * 1_000_000_000) + (uint)fields[Nanoseconds])
                : null;
    }

    /// <summary>Whether a path is known to lead to something else than a regular file.</summary>
    internal static bool IsSpecialFile(string path)
    {
        // These are the place of stx_mode among numbers of two bytes, S_IFMT and S_IFREG.
        const int Mode = 14, TypeBits = 0xF000, Regular = 0x8000;
        Span<ulong> fields = stackalloc ulong[StatusFields];
        return s_statx is { } statx
            && syscall(statx, WorkingDirectory, path, 0, TypeField, fields) == 0
            && (MemoryMarshal.Cast<ulong, ushort>(fields)[Mode] & TypeBits) != Regular;
    }

    /// <summary>The owner of a path, or of a link itself; null if it cannot be examined.</summary>
    internal static (uint User, uint Group)? OwnerOf(string path, bool followsLink)
    {
        // These are the places of stx_uid and stx_gid among numbers of four bytes, their mask, and AT_SYMLINK_NOFOLLOW.
        const int User = 5, Group = 6, OwnerFields = 0x18, NoFollow = 0x100;
        Span<ulong> fields = stackalloc ulong[StatusFields];
        var numbers = MemoryMarshal.Cast<ulong, uint>(fields);
        return s_statx is { } statx
            && syscall(statx, WorkingDirectory, path, followsLink ? 0 : NoFollow, OwnerFields, fields) == 0
                ? (numbers[User], numbers[Group])
                : null;
    }

    /// <summary>Changes a link itself, and not its target.</summary>
    internal static void SetOwner(string path, (uint User, uint Group) owner)
    {
        if (lchown(path, owner.User, owner.Group) != 0)
        {
            throw Failed($"lchown of {path}");
        }
    }

    /// <summary>The file system of a path; null if it cannot be examined.</summary>
    internal static ulong? DeviceOf(string path)
    {
        Span<ulong> fields = stackalloc ulong[StatusFields];
        return s_statx is { } statx && syscall(statx, WorkingDirectory, path, 0, TypeField, fields) == 0
            ? fields[Device]
            : null;
    }

    /// <summary>Whether a path leads to the file of a handle. Null if one of them cannot be examined.</summary>
    internal static bool? IsSameFile(SafeFileHandle handle, string path)
    {
        Span<ulong> opened = stackalloc ulong[StatusFields], named = stackalloc ulong[StatusFields];
        return s_statx is { } statx
            && syscall(statx, handle, "", EmptyPath, InodeField, opened) == 0
            && syscall(statx, WorkingDirectory, path, 0, InodeField, named) == 0
                ? opened[Inode] == named[Inode] && opened[Device] == named[Device]
                : null;
    }

#pragma warning disable IDE1006, SYSLIB1092 // The name is that of the C function.
    [LibraryImport(C, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint syscall(
        nint number, SafeFileHandle handle, string path, nint flags, nuint wanted, Span<ulong> fields);

    [LibraryImport(C, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint syscall(
        nint number, nint directory, string path, nint flags, nuint wanted, Span<ulong> fields);

    [LibraryImport(C, SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int lchown(string path, uint user, uint group);
#pragma warning restore IDE1006, SYSLIB1092
}
