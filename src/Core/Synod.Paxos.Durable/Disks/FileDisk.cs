using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Synod.Paxos;
using Synod.Primitives;

namespace Synod.Storage.Disks;

/// <summary>
/// An actor's handle on a directory of the real file system. Most requests run on the owner's thread, within
/// <c>Submit</c>: the journal's thread has nothing else to do, and a second thread would cost a thread switch
/// per sync. Requests that can take long run on background threads.
/// </summary>
/// <remarks>
/// A new or replaced file has a temporary name until it is complete and synced. So a file with its final name is always
/// complete.
/// </remarks>
public abstract class FileDisk : IDisk, IDisposable
{
    /// <summary>The ending of temporary files. They are deleted when the directory is opened.</summary>
    internal const string TemporaryEnding = ".new";

    /// <summary>The file that is locked while the directory is in use.</summary>
    internal const string LockFile = "LOCK";

    /// <summary>The mark of a journal: the only file that is written whole, and later overwritten.</summary>
    internal const string MarkFile = "journal-mark";

    private static readonly Memory<byte> s_zeros = AlignedMemory.Allocate(FillPace.LargeStepBytes);

    private readonly string _directory;
    private readonly ConcurrentDictionary<string, SafeFileHandle> _handles = []; // A filler adds its new file.
    private readonly ConcurrentQueue<DiskCompletion> _done = new();
    private readonly List<Thread> _fillers = [];

    /// <summary>The open files that this disk has written in place.</summary>
    private readonly HashSet<string> _written = [];
    private readonly TemporaryFile _temporary;
    private BackgroundRequests? _background;
    private volatile bool _disposed;

    // The owner's writes, which set the pace of the fillers.
    private long _writtenBytes;
    private long _lastWrite;

    private protected FileDisk(string directory)
    {
        _directory = directory;
        _temporary = new TemporaryFile(this);
    }

    /// <summary>The locked <see cref="LockFile"/>. The directory is this process's while it has that file.</summary>
    internal SafeFileHandle? DirectoryLock { get; set; }

    /// <inheritdoc/>
    public IReadOnlyList<string> List()
    {
        var names = new DirectoryInfo(_directory).EnumerateFiles()
            .Select(static file => file.Name)
            .Where(static name => name != LockFile && !name.EndsWith(TemporaryEnding, StringComparison.Ordinal))
            .ToArray();
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public long LengthOf(string name) => RandomAccess.GetLength(HandleOf(name));

    /// <inheritdoc/>
    public int Read(string name, long offset, Span<byte> into)
    {
        var handle = HandleOf(name);
        var total = 0;
        while (total < into.Length && RandomAccess.Read(handle, into[total..], offset + total) is var count and > 0)
        {
            total += count;
        }
        return total;
    }

    /// <inheritdoc/>
    public bool? IsOnMedium(string name, long offset, ReadOnlySpan<byte> bytes) =>
        IsOnMedium(HandleOf(name), offset, bytes);

    /// <inheritdoc/>
    /// <exception cref="IOException">The directory, or a file that this disk has written, was replaced.</exception>
    public void DropCache(string name)
    {
        RequireOwnDirectory();
        // A handle keeps reading its file after another one has taken the name. A restart would read the other one.
        if (!IsSameFile(HandleOf(name), PathOf(name)))
        {
            if (_written.Contains(name))
            {
                throw new IOException("another file has taken its name");
            }
            CloseHandle(name);
        }
        DropCache(HandleOf(name));
    }

    /// <inheritdoc/>
    public void Close(string name) => CloseHandle(name);

    /// <inheritdoc/>
    public bool TryWait()
    {
        _background?.WaitForAll();
        return true;
    }

    void IDisk.Submit(in DiskRequest request) => Submit(request);

    bool IDisk.TryTakeCompletion(out DiskCompletion completion) => TryTakeCompletion(out completion);

    internal void Submit(in DiskRequest request)
    {
        Check.That(!_disposed);
        if (request.Operation == DiskOperation.CreateZeroFilled)
        {
            CloseHandle(request.Name); // Not on the filler's thread, because the owner may use the handle.
            StartFiller(request);
            return;
        }
        if (request.Operation >= DiskOperation.Delete)
        {
            CloseHandle(request.Name);
            (_background ??= new BackgroundRequests(each => CarryOut(each))).Add(request);
            return;
        }
        CarryOut(request);
    }

    internal bool TryTakeCompletion(out DiskCompletion completion) => _done.TryDequeue(out completion);

    /// <summary>Closes all files. Cancels the creation of zero-filled files and completes all other requests.</summary>
    public void Dispose()
    {
        _disposed = true;
        foreach (var filler in _fillers)
        {
            filler.Join();
        }
        _background?.Stop();
        _temporary.Dispose();
        foreach (var handle in _handles.Values)
        {
            handle.Dispose();
        }
        _handles.Clear();
        GC.SuppressFinalize(this);
    }

    /// <summary>Opens a file for reading and writing. Only its owner can read a new file.</summary>
    internal abstract SafeFileHandle OpenFile(string path, bool create);

    /// <summary>Writes bytes on the owner's thread. It may overwrite the unused bytes after them with zeros.</summary>
    internal virtual void Write(SafeFileHandle handle, ReadOnlySpan<byte> bytes, long offset, long unusedAfter) =>
        RandomAccess.Write(handle, bytes, offset);

    /// <summary>Writes <see cref="AlignedMemory"/> at the start of a block of a new file, on any thread.</summary>
    internal virtual void WriteAligned(SafeFileHandle handle, ReadOnlySpan<byte> bytes, long offset) =>
        RandomAccess.Write(handle, bytes, offset);

    /// <summary>Compares bytes with the medium, past the cache. Null if this disk cannot.</summary>
    internal virtual bool? IsOnMedium(SafeFileHandle handle, long offset, ReadOnlySpan<byte> bytes) => null;

    /// <summary>Removes the synced content of a file from the cache, if this disk can.</summary>
    internal virtual void DropCache(SafeFileHandle handle)
    {
    }

    /// <summary>Whether a path still leads to the file of a handle, as far as this disk can tell.</summary>
    internal virtual bool IsSameFile(SafeFileHandle handle, string path) => File.Exists(path);

    /// <summary>Prepares an empty file, so that overwriting its bytes needs no space.</summary>
    internal virtual void PrepareForOverwrites(SafeFileHandle handle)
    {
    }

    /// <summary>Makes all written bytes of the file durable, or throws.</summary>
    internal abstract void SyncData(SafeFileHandle handle);

    /// <summary>Makes all names in the directory durable, or throws.</summary>
    internal virtual void SyncDirectory(string path) => DirectorySync.Run(path);

    internal string PathOf(string name)
    {
        Check.That(name.Length > 0 && name.AsSpan().IndexOfAny('/', '\\') < 0 && name is not "." and not "..");
        return Path.Combine(_directory, name);
    }

    internal void CloseHandle(string name)
    {
        _written.Remove(name);
        if (_handles.TryRemove(name, out var handle))
        {
            handle.Dispose();
        }
    }

    /// <summary>Gives a complete and synced temporary file its final name.</summary>
    internal void Publish(string name)
    {
        HeldFiles.Move(PathOf(name + TemporaryEnding), PathOf(name));
        SyncDirectory(_directory);
    }

    private void StartFiller(DiskRequest request)
    {
        var filler = new Thread(() => CarryOut(request)) { IsBackground = true, Name = "Synod segment filler" };
        _fillers.RemoveAll(static thread => !thread.IsAlive);
        filler.Start();
        _fillers.Add(filler); // Only now, because a thread that could not start cannot be joined.
    }

    private void CarryOut(in DiskRequest request)
    {
        var started = Stopwatch.GetTimestamp();
        string? error = null;
        var outOfSpace = false;
        try
        {
            Do(request);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = $"{request.Operation} of {PathOf(request.Name)}: {e.Message}";
            // A lack of file descriptors is temporary, like a lack of space. So a new segment is tried again.
            outOfSpace = DiskErrors.IsOutOfSpace(e)
                || (request.Operation == DiskOperation.CreateZeroFilled && DiskErrors.IsOutOfDescriptors(e));
        }
        _done.Enqueue(new DiskCompletion(request.Id, error, outOfSpace, Stopwatch.GetElapsedTime(started)));
    }

    /// <summary>Files are created and deleted by their paths, which could now be those of another node.</summary>
    private void RequireOwnDirectory()
    {
        if (DirectoryLock is not null && !IsSameFile(DirectoryLock, PathOf(LockFile)))
        {
            throw new IOException($"the directory or its file {LockFile} was deleted, moved or replaced while in use");
        }
    }

    private void Do(in DiskRequest request)
    {
        if (request.Operation != DiskOperation.WriteAndSync || !_handles.ContainsKey(request.Name))
        {
            RequireOwnDirectory();
        }
        switch (request.Operation)
        {
            case DiskOperation.WriteAndSync:
                var handle = HandleOf(request.Name);
                _written.Add(request.Name);
                Write(handle, request.Bytes.Span, request.Offset, unusedAfter: request.Length);
                SyncData(handle);
                Interlocked.Add(ref _writtenBytes, request.Bytes.Length);
                Volatile.Write(ref _lastWrite, Stopwatch.GetTimestamp());
                break;
            case DiskOperation.CreateZeroFilled:
                CreateZeroFilled(request.Name, request.Length);
                // The file is opened now, because a failure at its first write would be a fault of the journal.
                _handles[request.Name] = OpenExisting(PathOf(request.Name));
                break;
            case DiskOperation.ReplaceWhole:
                CloseHandle(request.Name);
                var (bytes, isMark) = (request.Bytes, request.Name == MarkFile);
                Create(request.Name, file =>
                {
                    if (isMark)
                    {
                        PrepareForOverwrites(file);
                    }
                    RandomAccess.Write(file, bytes.Span, 0);
                });
                break;
            case DiskOperation.Delete:
                HeldFiles.Delete(PathOf(request.Name));
                SyncDirectory(_directory);
                break;
            default:
                _temporary.CarryOut(request);
                break;
        }
    }

    private void CreateZeroFilled(string name, long length) => Create(name, file =>
    {
        PrepareForOverwrites(file);
        var writtenBefore = Volatile.Read(ref _writtenBytes);
        for (var at = 0L; at < length;)
        {
            if (_disposed)
            {
                throw new IOException("cancelled: the disk is being closed");
            }
            var count = (int)Math.Min(WaitForStep(at, writtenBefore), length - at);
            WriteAligned(file, s_zeros.Span[..count], at);
            SyncData(file); // In small steps, so that a sync of the journal never waits behind many megabytes.
            at += count;
        }
    });

    private int WaitForStep(long filled, long writtenBefore)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var step = FillPace.NextStep(
                filled, Volatile.Read(ref _writtenBytes) - writtenBefore,
                Stopwatch.GetElapsedTime(Volatile.Read(ref _lastWrite)), Stopwatch.GetElapsedTime(began));
            if (step > 0)
            {
                return step;
            }
            Thread.Sleep(1); // Leaves the disk to the journal. A signal instead would slow each of its writes.
        }
    }

    private void Create(string name, Action<SafeFileHandle> write)
    {
        var temporary = PathOf(name + TemporaryEnding);
        try
        {
            using (var file = OpenFile(temporary, create: true))
            {
                write(file);
                SyncData(file);
            }
            Publish(name);
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            HeldFiles.Delete(temporary); // Frees the space. The first error is the one that is reported.
            throw;
        }
    }

    private SafeFileHandle HandleOf(string name) =>
        _handles.TryGetValue(name, out var handle) ? handle : _handles[name] = OpenExisting(PathOf(name));

    private SafeFileHandle OpenExisting(string path)
    {
        try
        {
            return OpenFile(path, create: false);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e); // Callers treat every unreadable file alike.
        }
    }
}
