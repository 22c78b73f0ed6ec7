using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Synod.Embedding.Tests;

/// <summary>Collects the log of an application, with its exceptions.</summary>
internal sealed class LoggedExceptions : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _texts = new();

    public Task WaitForAsync(string part) =>
        Waiting.UntilAsync(() => Task.FromResult(_texts.Any(text => text.Contains(part, StringComparison.Ordinal))));

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _texts.Enqueue($"{formatter(state, exception)} {exception}");

    public void Dispose() => _texts.Clear();
}
