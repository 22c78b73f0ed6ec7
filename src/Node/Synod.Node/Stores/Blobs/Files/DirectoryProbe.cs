using Microsoft.Extensions.Logging;
using Synod.Node.Proofs;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>
/// Probes one of the many directories of chunks. A sync in each would take too long. So it writes only if the directory
/// is missing or in doubt.
/// </summary>
internal sealed class DirectoryProbe(IFileSystem files, string directory, ILogger log)
{
    private readonly ProbeFile _file = new(files, Path.Combine(directory, "probe"), log);
    private bool _isInDoubt;

    /// <summary>The directory must take a write before it passes again. Any thread may call it.</summary>
    public void Doubt() => Volatile.Write(ref _isInDoubt, true);

    public void DeleteLeftover() => _file.DeleteLeftover();

    /// <summary>Only one thread may call it.</summary>
    public bool Run()
    {
        var wasInDoubt = Interlocked.Exchange(ref _isInDoubt, false);
        if (!wasInDoubt && files.DirectoryExists(directory))
        {
            return true;
        }
        var hasWritten = _file.TryWrite();
        if (!hasWritten)
        {
            Doubt();
        }
        return hasWritten;
    }
}
