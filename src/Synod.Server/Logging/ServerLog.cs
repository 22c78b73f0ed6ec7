using Microsoft.Extensions.Logging;

namespace Synod.Server.Logging;

/// <summary>Log messages of the process around a node.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(LogLevel.Warning, "{Variable} is not a setting of synod and was ignored; see synod serve --help")]
    public static partial void UnknownVariable(this ILogger log, string variable);

    [LoggerMessage(LogLevel.Warning, "{Variable} was ignored; its name must begin with DOTNET_")]
    public static partial void RuntimeVariableIgnored(this ILogger log, string variable);

    [LoggerMessage(LogLevel.Warning, "the service manager cannot be notified; check NOTIFY_SOCKET: {Trouble}")]
    public static partial void ServiceManagerUnreachable(this ILogger log, string trouble);

    [LoggerMessage(LogLevel.Warning, "check this setting: {Problem}")]
    public static partial void SettingDoubtful(this ILogger log, string problem);

    [LoggerMessage(LogLevel.Information, "these settings of etcd are accepted and have no effect: {Settings}")]
    public static partial void SettingsWithoutEffect(this ILogger log, string settings);

    [LoggerMessage(LogLevel.Error, "still waiting: {Reason}")]
    public static partial void StillWaits(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Error, "cannot start: {Reason}")]
    public static partial void StartRefused(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Error, "cannot start because of an unexpected error; please report it: {Reason}")]
    public static partial void StartFailed(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Information, "stopping reason=\"{Reason}\"")]
    public static partial void Stopping(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Information, "stopped")]
    public static partial void Stopped(this ILogger log);

    [LoggerMessage(LogLevel.Error, "the node ends after a fault: {Reason}")]
    public static partial void Ending(this ILogger log, string reason);

    [LoggerMessage(LogLevel.Warning, "this instance has no place in a cluster, and looks for one again by itself")]
    public static partial void StartsAgain(this ILogger log);
}
