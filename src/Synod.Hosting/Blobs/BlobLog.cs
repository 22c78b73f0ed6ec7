using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Blobs;

internal static partial class BlobLog
{
    [LoggerMessage(EventId = 1900, Level = LogLevel.Warning,
        Message = "the chunk {Path} is damaged; it is copied from another node")]
    public static partial void ChunkDamaged(this ILogger log, string path);

    [LoggerMessage(EventId = 1901, Level = LogLevel.Error, Message = "a chunk file cannot be used: {Reason}")]
    public static partial void ChunkFileFailed(this ILogger log, string reason);

    [LoggerMessage(EventId = 1902, Level = LogLevel.Warning,
        Message = "repair of the object store is incomplete and is tried again: {Reason}")]
    public static partial void RepairIncomplete(this ILogger log, string reason);
}
