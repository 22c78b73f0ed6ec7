using Microsoft.Extensions.Logging;

namespace Synod.Node.Logging;

internal static partial class CopyLog
{
    [LoggerMessage(LogLevel.Warning, "a backup was given up: {Reason}")]
    public static partial void BackupFailed(this ILogger log, string reason);
}
