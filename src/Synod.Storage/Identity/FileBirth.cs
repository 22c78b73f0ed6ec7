using Synod.Storage.Disks;

namespace Synod.Storage.Identity;

/// <summary>A file system other than the local one that knows when it has created its files.</summary>
internal interface IFileBirths
{
    /// <inheritdoc cref="FileBirth.BirthOf"/>
    long? BirthOf(string path);
}

/// <summary>
/// Tells a file from its copy by the time of its creation. Numbers cannot do that: a device gets another one with each
/// mount, and a copy often gets the inode of its deleted original.
/// </summary>
internal static class FileBirth
{
    /// <summary>A number that stays when the file is renamed or overwritten, or gets another owner.</summary>
    /// <returns>Null if the file is missing, or if its file system does not keep that time.</returns>
    public static long? BirthOf(this IFileSystem files, string path) => files switch
    {
        IFileBirths known => known.BirthOf(path),
        not LocalFileSystem { IsInMemory: false } => null,
        _ when OperatingSystem.IsLinux() => LinuxCalls.BirthOf(path), // .NET would invent a time from other ones.
        _ => File.Exists(path) ? File.GetCreationTimeUtc(path).Ticks : null,
    };
}
