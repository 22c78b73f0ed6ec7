using Microsoft.Extensions.Logging;

namespace Synod.Node.Logging;

internal static partial class CopyLog
{
    [LoggerMessage(LogLevel.Warning, "a backup was given up: {Reason}")]
    public static partial void BackupFailed(this ILogger log, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "the data directory is a copy, so this node waits until all voters have checked that it is not an old one; no "
        + "answer from {Members}. Start them. If these are the files that this member had last, you can instead delete "
        + "{Path}")]
    public static partial void CopyWaits(this ILogger log, string members, string path);

    [LoggerMessage(
        LogLevel.Warning,
        "the file birth cannot be written: {Reason}. The next start may not know whether the data directory is a copy. "
        + "Check the disk")]
    public static partial void BirthNotKept(this ILogger log, string reason);
}
