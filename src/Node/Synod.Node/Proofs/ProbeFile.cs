using Microsoft.Extensions.Logging;
using Synod.Node.Logging;
using Synod.Storage.Disks;

namespace Synod.Node.Proofs;

/// <summary>
/// Probes a directory in which a store writes beside its journal, because it can be on another disk. Only the thread
/// that writes there may use it.
/// </summary>
internal sealed class ProbeFile(IFileSystem files, string path, ILogger log)
{
    private static readonly ReadOnlyMemory<byte> s_content = new byte[4096];

    private bool _hasFailed;

    /// <summary>Creates, syncs and deletes the file. Of several errors in a row, it logs the first.</summary>
    public bool TryWrite()
    {
        try
        {
            files.Write(path, [s_content]);
            files.Delete(path);
            _hasFailed = false;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            if (!_hasFailed)
            {
                log.ProbeFailed(path, e.Message);
            }
            _hasFailed = true;
        }
        return !_hasFailed;
    }

    /// <summary>A crash or an error can leave the file behind.</summary>
    public void DeleteLeftover()
    {
        if (files.FileExists(path))
        {
            files.Delete(path);
        }
    }
}
