using Synod.Contracts.Messages;
using Synod.Simulation.Disk;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Simulation.WholeNodes.Files;

/// <summary>
/// A <see cref="NodeDisk"/> as one process sees it. Its calls take no time, but the process can end before each change.
/// </summary>
internal sealed class ProcessFiles(NodeDisk disk, SimulatedProcess process) : IFileSystem, IFileBirths
{
    public bool IsInMemory => false;

    public IDataFiles Lock(string directory)
    {
        process.MayEnd();
        CreateDirectory(directory);
        for (var path = directory; path is not null; path = Path.GetDirectoryName(path))
        {
            disk.Sync(Require(path));
        }
        var found = Require(directory);
        return found.Owner is null
            ? found.Owner = new LockedFiles(directory, found, disk, process)
            : throw new DirectoryRefusedException($"The data directory {directory} is in use by another process.");
    }

    public bool FileExists(string path) => EntryAt(path) is FileImage or SimulatedUnsyncedFile;

    public long? BirthOf(string path) => FileExists(path) ? Require(Path.GetDirectoryName(path)!).Birth : null;

    public bool DirectoryExists(string path) => disk.Find(path) is not null;

    public IReadOnlyList<string> FilesIn(string directory) => [.. disk.Find(directory)?.FileNames ?? []];

    public IReadOnlyList<string> DirectoriesIn(string directory) => [.. disk.Find(directory)?.DirectoryNames ?? []];

    public long BytesBelow(string directory) => disk.Find(directory)?.Bytes ?? 0;

    public DiskSpace SpaceOf(string directory) => new(disk.CapacityBytes - (disk.IsCrowded ? disk.UsedBytes : 0), 0, 0);

    public long CapacityOf(string directory) => disk.CapacityBytes;

    public IOpenFile? TryOpen(string path) => EntryAt(path) is FileImage file ? new OpenFile(file, disk) : null;

    public void Write(string path, IReadOnlyList<ReadOnlyMemory<byte>> parts, bool bypassesCache = false)
    {
        var content = new ByteWriter();
        foreach (var part in parts)
        {
            part.Span.CopyTo(content.Take(part.Length));
        }
        disk.WrittenBytes += content.Length;
        Change(At(path, disk.HasRoomFor(content.Length)
            ? new FileImage(content.Span.ToArray())
            : throw new IOException($"no space is left for {path}")));
    }

    public void Move(string from, string to)
    {
        var (source, target) = (At(from, null), At(to, EntryAt(from) ?? throw new FileNotFoundException(from)));
        if (process.Host.World.Options.IsWindows && (target.In.Owner?.HoldsOpen(target.Name) == true
            || (target.Entry as SimulatedDirectory)?.Tree.Any(static below => below.Owner is not null) == true))
        {
            throw new UnauthorizedAccessException($"Windows cannot move {from} to {to}, because a file is open");
        }
        Change(target, source);
    }

    public void Delete(string path)
    {
        if (FileExists(path))
        {
            Change(At(path, null));
        }
    }

    public void CreateDirectory(string path)
    {
        if (!DirectoryExists(path))
        {
            CreateDirectory(Path.GetDirectoryName(path)!);
            Change(At(path, disk.NewDirectory()));
        }
    }

    public void DeleteDirectory(string path) => Change(At(path, null));

    public void Restrict(string directory) => Require(directory); // The machine has no other users.

    public void SyncDirectory(string path)
    {
        process.MayEnd();
        disk.Sync(Require(path));
    }

    private void Change(params (SimulatedDirectory In, string Name, object? Entry)[] changes)
    {
        process.MayEnd();
        disk.Change(changes);
    }

    private object? EntryAt(string path) => disk.Find(Path.GetDirectoryName(path)!)?[Path.GetFileName(path)];

    private (SimulatedDirectory In, string Name, object? Entry) At(string path, object? entry) =>
        (Require(Path.GetDirectoryName(path)!), Path.GetFileName(path), entry);

    private SimulatedDirectory Require(string path) => disk.Find(path) ?? throw new DirectoryNotFoundException(path);

    private sealed class OpenFile(FileImage file, NodeDisk disk) : IOpenFile
    {
        public long Length => file.Length;

        public void Read(long offset, Span<byte> into)
        {
            disk.ReadBytes += into.Length;
            if (file.Read(offset, into) < into.Length)
            {
                throw new EndOfStreamException();
            }
        }

        public void Dispose()
        {
            // No other code runs while the file is open.
        }
    }
}
