using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Synod.Contracts;
using Synod.Primitives;
using Synod.Storage.Disks;

namespace Synod.Storage.Identity;

/// <summary>A file system other than the local one that knows when it has created its files.</summary>
internal interface IFileBirths
{
    /// <inheritdoc cref="FileBirth.BirthOf"/>
    long? BirthOf(string path);
}

/// <summary>
/// Tells a file from its copy by something that it gets at its creation, and that no copying tool can set. Each system
/// has another such thing. See docs/decisions/0041.
/// </summary>
internal static partial class FileBirth
{
    private const int WindowsFileIdInfo = 18;
    private const uint MacFileId = 0x0200_0000; // ATTR_CMN_FILEID
    private const uint MacAttributeGroups = 5; // ATTR_BIT_MAP_COUNT

    /// <summary>A number that stays when the file is renamed or overwritten, or gets another owner.</summary>
    /// <returns>Null if the file is missing, or if its file system has no such number.</returns>
    public static long? BirthOf(this IFileSystem files, string path) => files switch
    {
        IFileBirths known => known.BirthOf(path),
        not LocalFileSystem { IsInMemory: false } => null,
        _ when OperatingSystem.IsLinux() => LinuxCalls.BirthOf(path), // .NET would invent a time from other ones.
        _ when !File.Exists(path) => null,
        _ when OperatingSystem.IsWindows() => OnWindows(path),
        _ => File.GetCreationTimeUtc(path).Ticks ^ (OperatingSystem.IsMacOS() ? NumberOnMac(path) : 0),
    };

    /// <summary>
    /// The serial number of the volume, and the 128 bits of the file. The time of creation would not do: robocopy keeps
    /// it, and NTFS gives a new file that of the one whose name it takes.
    /// </summary>
    private static long? OnWindows(string path)
    {
        using var file = HeldFiles.Retry(() => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete));
        Span<ulong> parts = stackalloc ulong[3];
        return InspectOnWindows(file, WindowsFileIdInfo, parts, parts.Length * sizeof(ulong))
            ? unchecked((long)SplitMix64.Mix(parts[0] ^ SplitMix64.Mix(parts[1] ^ SplitMix64.Mix(parts[2]))))
            : null;
    }

    /// <summary>The Finder keeps the time of creation, but each copy gets a new number. 0 if there is none.</summary>
    private static long NumberOnMac(string path)
    {
        // The answer begins with its length. Unlike those of stat, both structures are the same on all processors.
        ReadOnlySpan<uint> wanted = [MacAttributeGroups, MacFileId, 0, 0, 0, 0];
        Span<uint> answer = stackalloc uint[3];
        return InspectOnMac(path, wanted, answer, (nuint)answer.Length * sizeof(uint), 0) == 0
            ? ((long)answer[2] << 32) | answer[1]
            : 0;
    }

    [LibraryImport("kernel32", EntryPoint = "GetFileInformationByHandleEx")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool InspectOnWindows(SafeFileHandle file, int kind, Span<ulong> answer, int bytes);

    [LibraryImport("libc", EntryPoint = "getattrlist", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int InspectOnMac(
        string path, ReadOnlySpan<uint> wanted, Span<uint> answer, nuint bytes, nuint options);
}
