using Microsoft.Extensions.Logging;
using Synod.Hosting.Audit;
using Synod.Server.Serving;

namespace Synod.Server.Logging;

/// <summary>Creates loggers that write lines with the node's name to a <see cref="LogWriter"/>.</summary>
internal sealed class NodeLoggerProvider(
    string node, LogFormat format, LogLevel least, TimeProvider clock, LogWriter writer) : ILoggerProvider
{
    /// <summary>ASP.NET Core logs every connection as Information, so only its warnings are logged.</summary>
    private const string FrameworkPrefix = "Microsoft.";

    /// <summary>Each further log has elections and lists of members of its own, so its lines name its store.</summary>
    private const string GroupPrefix = "Synod.Group.";

    /// <summary>Creates a logger factory with this provider.</summary>
    public static ILoggerFactory CreateFactory(ServeOptions options, LogWriter writer)
    {
        // LoggerFactory.Create would build a container of services, which slows the start.
        var factory = new LoggerFactory([], new LoggerFilterOptions { MinLevel = LogLevel.Trace });
#pragma warning disable CA2000 // The factory disposes the provider.
        factory.AddProvider(new NodeLoggerProvider(
            options.Node.Name, options.LogFormat, options.LogLevel, TimeProvider.System, writer));
#pragma warning restore CA2000
        return factory;
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new NodeLogger(
        this, categoryName.StartsWith(FrameworkPrefix, StringComparison.Ordinal) && least > LogLevel.Debug
            ? LogLevel.Warning : least,
        isAudit: categoryName == AuditTrail.Category,
        suffix: categoryName.StartsWith(GroupPrefix, StringComparison.Ordinal)
            ? $" store={categoryName[GroupPrefix.Length..]}"
            : "");

    /// <inheritdoc/>
    public void Dispose()
    {
    }

    private sealed class NodeLogger(NodeLoggerProvider provider, LogLevel least, bool isAudit, string suffix) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least && logLevel != LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                var message = formatter(state, exception) + suffix;
                provider.Write(
                    logLevel, isAudit ? message : LogLine.WithoutAction(message),
                    state as IEnumerable<KeyValuePair<string, object?>>, exception);
            }
        }
    }

    private void Write(
        LogLevel level, string message, IEnumerable<KeyValuePair<string, object?>>? state, Exception? exception) =>
        writer.Post(LogLine.Write(format, clock.GetUtcNow(), level, node, message, state, exception));
}
