using Synod.Contracts.Memory;

namespace Synod.Storage.Disks;

/// <summary>
/// The directories and files of a machine. Each call waits for the disk. A new, moved or deleted name is durable only
/// after <see cref="SyncDirectory"/>. A failure is an exception for which <see cref="DiskErrors.IsFailure"/> holds.
/// </summary>
internal interface IFileSystem
{
    /// <summary>
    /// Whether locked directories keep their files in memory, where they cannot be damaged. The other methods do not
    /// see those files, and what they find at the same path belongs to another node.
    /// </summary>
    bool IsInMemory { get; }

    /// <summary>Locks a directory, and creates it if necessary.</summary>
    /// <exception cref="Identity.DirectoryRefusedException">The directory is in use or not usable.</exception>
    IDataFiles Lock(string directory);

    bool FileExists(string path);

    bool DirectoryExists(string path);

    /// <summary>The names of the files in a directory, in ordinal order; none if it is missing.</summary>
    IReadOnlyList<string> FilesIn(string directory);

    /// <summary>Like <see cref="FilesIn"/>, for directories.</summary>
    IReadOnlyList<string> DirectoriesIn(string directory);

    /// <summary>The length of all files in and below a directory. Files may come and go meanwhile.</summary>
    long BytesBelow(string directory);

    DiskSpace SpaceOf(string directory);

    /// <summary>The size of the whole file system.</summary>
    long CapacityOf(string directory);

    /// <summary>Opens a file for reading; null if it is missing.</summary>
    IOpenFile? TryOpen(string path);

    /// <summary>Creates or overwrites a file, and syncs its content.</summary>
    /// <param name="path">The file.</param>
    /// <param name="parts">Its content.</param>
    /// <param name="bypassesCache">Saves the work of the page cache. The next read then needs the disk.</param>
    void Write(string path, IReadOnlyList<ReadOnlyMemory<byte>> parts, bool bypassesCache = false);

    /// <summary>Renames a directory or a file. A file replaces another one.</summary>
    void Move(string from, string to);

    /// <summary>Deletes a file, if it exists.</summary>
    void Delete(string path);

    void CreateDirectory(string path);

    /// <summary>Deletes a directory with all that it contains.</summary>
    void DeleteDirectory(string path);

    /// <summary>Takes the access to a directory from other users.</summary>
    void Restrict(string directory);

    void SyncDirectory(string path);

    /// <summary>The content of a short file; null if it is missing.</summary>
    byte[]? ReadAll(string path)
    {
        using var file = FileExists(path) ? TryOpen(path) : null;
        var bytes = file is null ? null : new byte[file.Length];
        file?.Read(0, bytes);
        return bytes;
    }
}

internal interface IOpenFile : IDisposable
{
    long Length { get; }

    /// <exception cref="EndOfStreamException">The file ends before the buffer is full.</exception>
    void Read(long offset, Span<byte> into);

    /// <summary>Reads the first bytes into <see cref="LentMemory"/>, if wanted past the page cache.</summary>
    /// <exception cref="EndOfStreamException">The file is shorter.</exception>
    Memory<byte> ReadStart(int bytes, bool bypassesCache)
    {
        if (bypassesCache && TryReadUncached(bytes) is { } uncached)
        {
            return uncached;
        }
        var memory = LentMemory.Rent(bytes);
        Read(0, memory.Span);
        return memory;
    }

    /// <summary>Returns null if the caller must read through the page cache.</summary>
    protected Memory<byte>? TryReadUncached(int bytes) => default(Memory<byte>?);
}
