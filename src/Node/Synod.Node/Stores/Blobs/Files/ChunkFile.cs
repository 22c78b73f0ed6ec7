using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>The rules that packs share with the files of single chunks.</summary>
internal static class ChunkFile
{
    /// <summary>The name of a file until it is synced. One thread writes to each directory.</summary>
    public const string Unfinished = "unfinished";

    public static uint ChecksumOf(ChunkId id, ReadOnlyMemory<byte> content) =>
        Crc32C.Of(content.Span, Crc32C.Of(id.ToBytes()));

    /// <summary>Creates or replaces a file in one step. The caller must sync the directory.</summary>
    public static void Create(
        IFileSystem files, string path, IReadOnlyList<ReadOnlyMemory<byte>> parts, bool bypassesCache = false)
    {
        var unfinished = Path.Combine(Path.GetDirectoryName(path)!, Unfinished);
        files.Write(unfinished, parts, bypassesCache);
        files.Move(unfinished, path);
    }

    /// <summary>Returns 0 for a missing file.</summary>
    public static long LengthOf(IFileSystem files, string path)
    {
        using var file = files.FileExists(path) ? files.TryOpen(path) : null;
        return file?.Length ?? 0;
    }

    /// <summary>After an error the result is the default value, which means failure for every operation.</summary>
    public static T? Guarded<T>(ILogger log, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            log.ChunkFileFailed(e.Message);
            return default;
        }
    }

    /// <summary>Returns false after an error, which it logs.</summary>
    public static bool TryRun(ILogger log, Action work) => Guarded(log, () =>
    {
        work();
        return true;
    });
}
