using Microsoft.Extensions.Logging;

namespace Synod.Fuzz.Nodes;

/// <summary>Keeps the first error that the product logs. Bad input of a client must cause none.</summary>
internal sealed class BugLog : ILoggerFactory, ILogger
{
    private volatile string? _first;

    public void ThrowIfAny()
    {
        if (_first is { } error)
        {
            throw new FindingException($"an error was logged: {error}");
        }
    }

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            _first ??= $"{formatter(state, exception)} {exception}";
        }
    }

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}
