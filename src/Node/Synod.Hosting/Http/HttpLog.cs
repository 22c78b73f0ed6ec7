using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Http;

/// <summary>Log messages of the HTTP host.</summary>
internal static partial class HttpLog
{
    [LoggerMessage(LogLevel.Information, "Clients are served on {Address}.")]
    public static partial void Serving(this ILogger log, string address);

    [LoggerMessage(LogLevel.Information, "Metrics and health are served on {Address}.")]
    public static partial void ServingMetrics(this ILogger log, string address);

    [LoggerMessage(LogLevel.Information, "Client connections are closed.")]
    public static partial void Closed(this ILogger log);

    [LoggerMessage(LogLevel.Warning, "New client connections are refused: {Reason} ({Refused} since the start).")]
    public static partial void ConnectionsRefused(this ILogger log, string reason, long refused);

    [LoggerMessage(
        LogLevel.Warning,
        "Client connections cannot be accepted, the node tries again: {Problem}. "
        + "Raise the limit of open files if that is the cause.")]
    public static partial void AcceptFailed(this ILogger log, string problem);

    [LoggerMessage(
        LogLevel.Warning,
        "The page {Path} was not built in {Seconds} s, so its requests get the status 503. "
        + "Check the disk and the load of the machine.")]
    public static partial void PageIsLate(this ILogger log, string? path, int seconds);
}
