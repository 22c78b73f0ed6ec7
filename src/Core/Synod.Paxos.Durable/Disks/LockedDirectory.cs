using Microsoft.Win32.SafeHandles;
using Synod.Primitives;
using Synod.Storage.Identity;

namespace Synod.Storage.Disks;

/// <summary>
/// A data directory of the real file system, locked by this process. It opens a <see cref="FileDisk"/> handle for each
/// actor that needs one.
/// </summary>
public sealed class LockedDirectory : IDataFiles
{
    private readonly SafeFileHandle _lock;
    private readonly bool _portable;
    private readonly List<FileDisk> _disks = [];
    private readonly List<UnsyncedFile> _unsynced = [];

    /// <summary>
    /// Creates the directory if necessary (mode 0700), locks it, and deletes the temporary files that a crash left.
    /// </summary>
    /// <param name="path">The directory.</param>
    /// <param name="portable">
    /// Whether to use only functions that every platform has. By default the best ones of this platform are used.
    /// </param>
    /// <exception cref="DirectoryRefusedException">Another process uses the directory, or it is not usable.</exception>
    public LockedDirectory(string path, bool portable = false)
        : this(path, portable, ownFiles: "*")
    {
    }

    /// <summary>Deletes only the temporary files of the names that match <paramref name="ownFiles"/>.</summary>
    internal LockedDirectory(string path, bool portable, string ownFiles)
    {
        Path = System.IO.Path.GetFullPath(path);
        _portable = portable || !OperatingSystem.IsLinux();
        try
        {
            MakeDirectory();
            _lock = Lock();
            foreach (var temporary in Directory.EnumerateFiles(Path, ownFiles + FileDisk.TemporaryEnding))
            {
                HeldFiles.Delete(temporary);
            }
            if (!_portable && OperatingSystem.IsLinux())
            {
                // A mark of an earlier release, or a copied one, lacks the flag. Unlike segments, it is never replaced.
                CopyOnWrite.Exclude(System.IO.Path.Combine(Path, FileDisk.MarkFile));
            }
            DirectorySync.Run(Path); // The files that are listed from now on still exist after a crash.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _lock?.Dispose();
            throw new DirectoryRefusedException($"The data directory {Path} cannot be used: {e.Message}");
        }
    }

    /// <summary>The directory's full path.</summary>
    public string Path { get; }

    /// <summary>Opens a handle for one actor. It is closed with the directory.</summary>
    public FileDisk OpenDisk()
    {
        FileDisk disk = !_portable && OperatingSystem.IsLinux() ? new LinuxDisk(Path) : new PortableDisk(Path);
        disk.DirectoryLock = _lock;
        _disks.Add(disk);
        return disk;
    }

    IDisk IDataFiles.OpenDisk() => OpenDisk();

    IUnsyncedFile IDataFiles.OpenUnsynced(string name, int bytes)
    {
        var path = System.IO.Path.Combine(Path, name);
        try
        {
            var handle = !_portable && OperatingSystem.IsLinux()
                ? LinuxCalls.OpenFile(path, create: true, truncate: false)
                : HeldFiles.Retry(() => File.OpenHandle(
                    path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete));
            var file = new UnsyncedFile(handle);
            _unsynced.Add(file);
            file.Reserve(bytes);
            return file;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DirectoryRefusedException($"The file {path} cannot be used: {e.Message}");
        }
    }

    /// <summary>Closes all handles and unlocks the directory.</summary>
    public void Dispose()
    {
        foreach (var file in _unsynced)
        {
            file.Dispose();
        }
        foreach (var disk in _disks)
        {
            disk.Dispose();
        }
        _lock.Dispose();
    }

    private void MakeDirectory()
    {
        if (Directory.Exists(Path))
        {
            return;
        }
        List<string> parents = [];
        for (var path = Path; !Directory.Exists(path) && System.IO.Path.GetDirectoryName(path) is { } up; path = up)
        {
            parents.Add(up);
        }
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(Path);
            // A user may create a directory in the root of a drive, but cannot open the root for a sync.
            parents.Remove(System.IO.Path.GetPathRoot(Path)!);
        }
        else
        {
            Directory.CreateDirectory(Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        parents.ForEach(DirectorySync.Run); // Each of them has a new entry.
    }

    private SafeFileHandle Lock()
    {
        var file = System.IO.Path.Combine(Path, FileDisk.LockFile);
        var inUse = $"The data directory {Path} is in use by another process, or is still open in this one.";
        if (!_portable && OperatingSystem.IsLinux())
        {
            var handle = LinuxCalls.OpenFile(file, create: true, truncate: false);
            if (LinuxCalls.TryLock(handle))
            {
                return handle;
            }
            handle.Dispose();
            throw new DirectoryRefusedException(inUse);
        }
        try
        {
            // A virus scanner looks like another node at first. So does a killed node whose files are still open.
            return HeldFiles.Retry(
                () => File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException e) when (OperatingSystem.IsWindows() ? HeldFiles.IsInUse(e) : File.Exists(file))
        {
            throw new DirectoryRefusedException(inUse);
        }
    }
}
