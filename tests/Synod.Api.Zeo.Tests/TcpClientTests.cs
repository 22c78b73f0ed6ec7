using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Connections;
using Synod.Engine;

namespace Synod.Api.Zeo.Tests;

/// <summary>The other tests use Unix sockets, which have no address and no TCP options.</summary>
public sealed class TcpClientTests
{
    private const int LinuxTcpLevel = 6;
    private const int LinuxTcpNotSentLowWater = 25;

    [Fact]
    public async Task Linux_queues_only_one_flush_so_that_a_slow_reader_shows_progress()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await using var api = CreateApi();
        await using var connection = new DefaultConnectionContext
        {
            Transport = new Pipes(PipeReader.Create(Stream.Null), PipeWriter.Create(Stream.Null)),
        };
        connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        await api.ServeAsync(connection);
        if (OperatingSystem.IsLinux())
        {
            var value = new byte[sizeof(int)];
            socket.GetRawSocketOption(LinuxTcpLevel, LinuxTcpNotSentLowWater, value);
            Assert.Equal(ConnectionOutbox.FlushBytes, BitConverter.ToInt32(value));
        }
    }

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

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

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
