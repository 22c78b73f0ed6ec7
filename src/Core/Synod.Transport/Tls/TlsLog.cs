using Microsoft.Extensions.Logging;

namespace Synod.Transport.Tls;

internal static partial class TlsLog
{
    [LoggerMessage(LogLevel.Information, "The TLS files of {File} have changed; new connections use them")]
    public static partial void Reloaded(this ILogger log, string file);

    [LoggerMessage(LogLevel.Warning, "The previous TLS files stay in use until this is corrected: {Problem}")]
    public static partial void ReloadFailed(this ILogger log, string problem);

    [LoggerMessage(LogLevel.Warning,
        "Closed a connection of {Name}, because its certificate is revoked or its authority is removed")]
    public static partial void Revoked(this ILogger log, string? name);

    [LoggerMessage(LogLevel.Warning,
        "Refused a TLS connection from {Remote}: {Reason} ({Suppressed} similar lines suppressed)")]
    public static partial void RefusedTls(this ILogger log, object? remote, string reason, long suppressed);
}
