using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Upkeep;

internal static partial class BackupLog
{
    [LoggerMessage(LogLevel.Information, "saved and verified the backup {File}")]
    public static partial void BackupSaved(this ILogger log, string file);

    [LoggerMessage(LogLevel.Information, "deleted the old backup {File}")]
    public static partial void BackupDeleted(this ILogger log, string file);

    [LoggerMessage(LogLevel.Information, "the scheduled backup begins again after a requested one")]
    public static partial void BackupGaveWay(this ILogger log);

    [LoggerMessage(LogLevel.Error, "a scheduled backup has failed, and is repeated in {Seconds:f0} s: {Reason}")]
    public static partial void ScheduledBackupFailed(this ILogger log, double seconds, string reason);

    [LoggerMessage(LogLevel.Error, "scheduled backups wait for their folder: {Reason}")]
    public static partial void BackupFolderUnusable(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Warning, "a damaged backup is set aside as {File}, and written again: {Reason}")]
    public static partial void BackupSetAside(this ILogger log, string file, string reason);

    [LoggerMessage(LogLevel.Warning, "an old backup cannot make room: {Reason}")]
    public static partial void BackupKeepsRoom(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Warning, "this member cannot keep the time of the newest backup on its disk: {Reason}")]
    public static partial void BackupNoteFailed(this ILogger log, string reason);
}
