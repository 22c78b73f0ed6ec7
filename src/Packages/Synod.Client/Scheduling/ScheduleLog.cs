using Microsoft.Extensions.Logging;

namespace Synod.Client.Scheduling;

internal static partial class ScheduleLog
{
    [LoggerMessage(100, LogLevel.Information, "The run {Id} begins: attempt {Attempt}, fencing token {Token}")]
    public static partial void RunBegins(this ILogger log, string id, int attempt, long token);

    [LoggerMessage(101, LogLevel.Information, "The run {Id} has succeeded after {Seconds} s")]
    public static partial void RunSucceeded(this ILogger log, string id, double? seconds);

    [LoggerMessage(102, LogLevel.Information, "The run {Id} has ended after its cancellation: {Reason}")]
    public static partial void RunCancelled(this ILogger log, string id, string reason);

    [LoggerMessage(103, LogLevel.Error, "The run {Id} has failed")]
    public static partial void RunFailed(this ILogger log, string id, Exception e);

    [LoggerMessage(104, LogLevel.Warning, "The run {Id} was interrupted, and is not repeated")]
    public static partial void RunInterrupted(this ILogger log, string id);

    [LoggerMessage(105, LogLevel.Warning, "The run {Id} was missed. Missed runs in a row: {Count}")]
    public static partial void RunsMissed(this ILogger log, string id, int count);

    [LoggerMessage(106, LogLevel.Warning, "The run {Id} has lost its lock, and must end now")]
    public static partial void RunLostLock(this ILogger log, string id);

    [LoggerMessage(107, LogLevel.Warning, "The job {Name} with the key {Key} waits: {Reason}")]
    public static partial void JobWaits(this ILogger log, string name, string key, string reason);

    [LoggerMessage(
        108, LogLevel.Warning, "The job {Name} follows the earlier of two clocks, which differ by {Seconds} s")]
    public static partial void ClocksDiffer(this ILogger log, string name, long seconds);

    [LoggerMessage(
        109, LogLevel.Error,
        "The job {Name} waits until {Next:u}, because its last outcome lies in the future. If the clocks are right "
        + "now, delete the key {Key}")]
    public static partial void RecordIsAhead(this ILogger log, string name, DateTimeOffset next, string key);
}
