using Synod.Storage.Disks;

namespace Synod.Storage.Memory;

/// <summary>One directory of a <see cref="MemoryMedium"/>.</summary>
internal sealed class MemoryDirectory(string path) : IDataFiles
{
    private readonly SortedDictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, MemoryFile> _unsynced = new(StringComparer.Ordinal);
    private int _isLocked;

    public string Path => path;

    /// <summary>Guards all files. Only the actors of one node use them.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The files by name, without those that are written without syncs.</summary>
    public SortedDictionary<string, MemoryFile> Files => _files;

    public IDisk OpenDisk() => new MemoryDisk(this);

    public IUnsyncedFile OpenUnsynced(string name, int bytes)
    {
        lock (Gate)
        {
            if (!_unsynced.TryGetValue(name, out var file))
            {
                file = new MemoryFile(bytes);
                _unsynced.Add(name, file);
            }
            return new Unsynced(Gate, file);
        }
    }

    public bool TryLock() => Interlocked.Exchange(ref _isLocked, 1) == 0;

    /// <summary>Unlocks the directory. Its files stay.</summary>
    public void Dispose() => Volatile.Write(ref _isLocked, 0);

    private sealed class Unsynced(Lock gate, MemoryFile file) : IUnsyncedFile
    {
        public int Read(Span<byte> into)
        {
            lock (gate)
            {
                return file.Read(0, into);
            }
        }

        public string? Write(long offset, ReadOnlySpan<byte> bytes)
        {
            lock (gate)
            {
                file.Write(offset, bytes);
                return null;
            }
        }
    }
}
