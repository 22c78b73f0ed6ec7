using System.IO.Enumeration;
using Microsoft.Win32.SafeHandles;
using Synod.Primitives;
using Synod.Storage.Memory;

namespace Synod.Storage.Disks;

/// <summary>The real file system.</summary>
/// <param name="memory">Takes its place for locked directories, or null.</param>
internal sealed class LocalFileSystem(MemoryMedium? memory = null) : IFileSystem
{
    public bool IsInMemory => memory is not null;

    public IDataFiles Lock(string directory) => memory?.Open(directory) ?? new LockedDirectory(directory);

    public bool FileExists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public IReadOnlyList<string> FilesIn(string directory) => Names(directory, Directory.EnumerateFiles);

    public IReadOnlyList<string> DirectoriesIn(string directory) => Names(directory, Directory.EnumerateDirectories);

    public long BytesBelow(string directory) => !Directory.Exists(directory) ? 0 : new FileSystemEnumerable<long>(
        directory, static (ref entry) => entry.IsDirectory ? 0 : entry.Length,
        new EnumerationOptions { RecurseSubdirectories = true }).Sum();

    public DiskSpace SpaceOf(string directory) => DiskSpace.Of(directory);

    public long CapacityOf(string directory) => Volume.Of(directory).TotalBytes;

    public IOpenFile? TryOpen(string path)
    {
        try
        {
            return new OpenFile(
                HeldFiles.Retry(() => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete)));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public void Write(string path, IReadOnlyList<ReadOnlyMemory<byte>> parts, bool bypassesCache = false)
    {
        using var file = HeldFiles.Retry(() => File.OpenHandle(path, FileMode.Create, FileAccess.Write));
        if (bypassesCache && OperatingSystem.IsLinux())
        {
            UncachedFile.Write(file, parts);
        }
        else
        {
            RandomAccess.Write(file, parts, 0);
        }
        FileSync.Run(file);
    }

    public void Move(string from, string to)
    {
        if (Directory.Exists(from))
        {
            HeldFiles.Retry(() => Directory.Move(from, to));
            return;
        }
        HeldFiles.Move(from, to);
    }

    public void Delete(string path) => HeldFiles.Delete(path);

    public void CreateDirectory(string path) => Directory.CreateDirectory(path);

    public void DeleteDirectory(string path) => HeldFiles.Retry(() => Directory.Delete(path, recursive: true));

    public void Restrict(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    public void SyncDirectory(string path) => DirectorySync.Run(path);

    private static string[] Names(string directory, Func<string, IEnumerable<string>> list) =>
        Directory.Exists(directory)
            ? [.. list(directory).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)]
            : [];

    private sealed class OpenFile(SafeFileHandle handle) : IOpenFile
    {
        public long Length => RandomAccess.GetLength(handle);

        public void Read(long offset, Span<byte> into)
        {
            while (!into.IsEmpty)
            {
                var count = RandomAccess.Read(handle, into, offset);
                into = into[(count > 0 ? count : throw new EndOfStreamException("A file has become shorter."))..];
                offset += count;
            }
        }

        Memory<byte>? IOpenFile.TryReadUncached(int bytes) =>
            OperatingSystem.IsLinux() ? UncachedFile.TryRead(handle, bytes) : default(Memory<byte>?);

        public void Dispose() => handle.Dispose();
    }
}
