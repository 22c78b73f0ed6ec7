using Microsoft.Extensions.Logging;

namespace Synod.Client.Hosting;

/// <summary>The log lines of the services in an application.</summary>
internal static partial class ClientLog
{
    [LoggerMessage(1, LogLevel.Information, "This instance leads {Name}, with fencing token {Token}")]
    public static partial void Leads(this ILogger log, string name, long token);

    [LoggerMessage(2, LogLevel.Warning, "This instance has lost the leadership of {Name}")]
    public static partial void LeadershipLost(this ILogger log, string name);

    [LoggerMessage(3, LogLevel.Error, "{Name} failed on this instance; it will start again, here or on another one")]
    public static partial void LeaderFailed(this ILogger log, string name, Exception e);

    [LoggerMessage(
        4, LogLevel.Warning, "The configuration below {Prefix} cannot be read; the last values stay: {Reason}")]
    public static partial void ConfigurationUnreadable(this ILogger log, string prefix, string reason);

    [LoggerMessage(5, LogLevel.Warning, "The copy {Path} of the configuration cannot be written: {Reason}")]
    public static partial void CopyNotWritten(this ILogger log, string path, string reason);

    [LoggerMessage(
        6, LogLevel.Error, "The configuration below {Prefix} is invalid; the last values stay until it is corrected")]
    public static partial void ConfigurationRefused(this ILogger log, string prefix, Exception e);

    [LoggerMessage(7, LogLevel.Warning, "The election for {Name} waits for the cluster: {Reason}")]
    public static partial void ElectionWaits(this ILogger log, string name, string reason);

    [LoggerMessage(8, LogLevel.Warning, "This instance no longer follows {Name}: its node or client was disposed")]
    public static partial void ClientDisposed(this ILogger log, string name);

    [LoggerMessage(
        9, LogLevel.Warning,
        "{Name} waits until no instance has {Former}, because it may be that work with a new name. If it is not, "
        + "give it a name: AddLeaderElected<T>(name)")]
    public static partial void WaitsForFormerName(this ILogger log, string name, string former);

    [LoggerMessage(
        10, LogLevel.Warning,
        "A rename of {Name} would run it twice, because this user may not write {Prefix}. Give it a name: "
        + "AddLeaderElected<T>(name)")]
    public static partial void CannotGuardName(this ILogger log, string name, string prefix);
}
