using Microsoft.Extensions.Logging;
using Synod.Hosting.Audit;

namespace Synod.Hosting.Logging;

/// <summary>Changes the level or the text of the lines that a part logs.</summary>
internal sealed class AdaptedLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    /// <summary>Lines below this level are dropped.</summary>
    public LogLevel LevelMin { get; init; } = LogLevel.Trace;

    public Func<EventId, LogLevel, LogLevel> LevelOf { get; init; } = static (_, level) => level;

    public Func<string, string> TextOf { get; init; } = static text => text;

    /// <summary>Audit lines stay as they are, because the names in them come from users.</summary>
    public ILogger CreateLogger(string categoryName) => categoryName == AuditTrail.Category
        ? loggers.CreateLogger(categoryName)
        : new Logger(loggers.CreateLogger(categoryName), this);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The caller owns the loggers.
    }

    private sealed class Logger(ILogger log, AdaptedLoggers rules) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => log.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= rules.LevelMin && log.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (rules.LevelOf(eventId, logLevel) is var level && IsEnabled(level))
            {
                log.Log(level, eventId, state, exception, (values, error) => rules.TextOf(formatter(values, error)));
            }
        }
    }
}
