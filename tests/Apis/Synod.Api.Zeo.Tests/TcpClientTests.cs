using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Connections;
using Synod.Engine;

namespace Synod.Api.Zeo.Tests;

/// <summary>The other tests use Unix sockets, which have no address.</summary>
public sealed class TcpClientTests
{
    [Fact]
    public async Task The_log_has_the_address_of_a_disconnected_client()
    {
        var log = new LogLines();
        await using var api = CreateApi();
        await using var connection = new AbortableConnection
        {
            Transport = new Pipes(PipeReader.Create(Stream.Null), PipeWriter.Create(Stream.Null)),
            RemoteEndPoint = IPEndPoint.Parse("10.0.0.7:4711"),
        };
        new ZeoConnection(connection, api, log).Close("a reason");
        Assert.Contains("10.0.0.7:4711", Assert.Single(log), StringComparison.Ordinal);
    }

    private static ZeoApi CreateApi() =>
        new(new Dictionary<string, StateMachineNode>(), [], NullLoggerFactory.Instance);

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class AbortableConnection : DefaultConnectionContext
    {
        public override void Abort(ConnectionAbortedException abortReason)
        {
            // The base class cancels a token on another thread, which fails after the disposal.
        }
    }

    private sealed class LogLines : List<string>, ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Add(formatter(state, exception));
    }
}
