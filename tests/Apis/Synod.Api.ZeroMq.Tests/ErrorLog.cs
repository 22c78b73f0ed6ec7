using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>Collects what the API logs from a level upwards. Bad input must never cause an error.</summary>
internal sealed class ErrorLog(ConcurrentQueue<string> errors, LogLevel least = LogLevel.Error)
    : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= least;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            errors.Enqueue($"{formatter(state, exception)} {exception}");
        }
    }

    public void Dispose()
    {
        // Nothing is open.
    }
}
