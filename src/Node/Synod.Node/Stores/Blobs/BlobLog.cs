using Microsoft.Extensions.Logging;

namespace Synod.Node.Stores.Blobs;

internal static partial class BlobLog
{
    [LoggerMessage(LogLevel.Warning, "The chunk {Path} is damaged; it is copied from another node")]
    public static partial void ChunkDamaged(this ILogger log, string path);

    [LoggerMessage(LogLevel.Warning, "The pack {Path} has lost {Count} chunks; they are copied from other nodes")]
    public static partial void PackDamaged(this ILogger log, string path, int count);

    [LoggerMessage(
        LogLevel.Warning,
        "The folder chunks belongs to another cluster, and was moved to {Path}. If that cluster needs it, make it the "
        + "folder chunks of one of its members; otherwise delete it")]
    public static partial void ChunksMovedAside(this ILogger log, string path);

    [LoggerMessage(LogLevel.Error, "A chunk file cannot be used: {Reason}")]
    public static partial void ChunkFileFailed(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Warning, "Repair of the object store is incomplete and is tried again: {Reason}")]
    public static partial void RepairIncomplete(this ILogger log, string reason);

    [LoggerMessage(
        LogLevel.Information, "This node has all chunks of the object store; {Count} copied since its start")]
    public static partial void HasAllChunks(this ILogger log, long count);
}
