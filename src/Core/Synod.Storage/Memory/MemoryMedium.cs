using Synod.Storage.Disks;
using Synod.Storage.Identity;

namespace Synod.Storage.Memory;

/// <summary>
/// Data directories in memory, for clusters within a test. The files stay until this object is collected, so a node can
/// stop and start again.
/// </summary>
internal sealed class MemoryMedium
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, MemoryDirectory> _directories = new(StringComparer.Ordinal);

    /// <summary>Opens and locks a directory, and creates it if necessary.</summary>
    /// <exception cref="DirectoryRefusedException">The directory is in use.</exception>
    public IDataFiles Open(string path)
    {
        lock (_gate)
        {
            if (!_directories.TryGetValue(path, out var directory))
            {
                directory = new MemoryDirectory(path);
                _directories.Add(path, directory);
            }
            return directory.TryLock()
                ? directory
                : throw new DirectoryRefusedException($"The data directory {path} is in use by another node.");
        }
    }
}
