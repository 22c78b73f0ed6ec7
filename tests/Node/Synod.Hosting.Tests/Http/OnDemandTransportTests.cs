using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Hosting.Http;
using Synod.Hosting.Tests.Threads;

namespace Synod.Hosting.Tests.Http;

/// <summary>The API only hands its connection to the test.</summary>
public abstract class OnDemandTransportTests(bool isPolled) : IAsyncLifetime
{
    private const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly HttpHost _host = new(
        new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], ConnectionsMax = 1 }, NullLoggerFactory.Instance);

    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Api _api = new();
    private readonly PollingThread _polling = new();
    private ConnectionEndpoint _endpoint = null!;

    public async ValueTask InitializeAsync()
    {
        _host.Poller = isPolled ? _polling.Poller : null;
        _endpoint = _host.Add((IConnectionApi)_api);
        _host.Add((IHttpApi)_api);
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _client.Dispose();
        _polling.Dispose();
    }

    [Fact]
    public async Task The_system_probes_a_client_that_is_silent_for_a_minute()
    {
        var socket = (await ConnectAsync()).Socket;
        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(60, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    [Fact]
    public async Task One_read_makes_one_receive_and_the_rest_stays_in_the_socket()
    {
        const int SentBytes = OnDemandTransport.BufferBytes + 1000;
        var connection = await ConnectAsync();
        await _client.SendAsync(new byte[SentBytes]);
        var read = await connection.Transport.Input.ReadAsync();
        Assert.InRange(read.Buffer.Length, 1, OnDemandTransport.BufferBytes);
        await UntilAsync(() => connection.Socket.Available == SentBytes - read.Buffer.Length);
    }

    [Fact]
    public async Task An_abort_ends_a_waiting_read_and_a_waiting_flush()
    {
        var connection = await ConnectAsync();
        var reading = connection.Transport.Input.ReadAsync().AsTask();
        connection.Transport.Output.Write(new byte[32 << 20]);
        var flushing = connection.Transport.Output.FlushAsync().AsTask();
        Assert.False(flushing.IsCompleted);
        connection.Abort();
        await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(Deadline));
        await Assert.ThrowsAsync<IOException>(() => flushing.WaitAsync(Deadline));
        await Assert.ThrowsAsync<IOException>(() => connection.Transport.Input.ReadAsync().AsTask());
        Assert.True(connection.ConnectionClosed.IsCancellationRequested);
    }

    [Fact]
    public async Task A_slow_client_gets_its_last_answer_in_spite_of_an_unread_request_and_its_place_is_free()
    {
        const int AnswerBytes = 64 * 1024;
        _client.ReceiveBufferSize = 4096;
        var connection = await ConnectAsync();
        connection.Socket.SendBufferSize = 2 * AnswerBytes;
        await _client.SendAsync(new byte[1]);
        await UntilAsync(() => connection.Socket.Available == 1);
        await connection.Transport.Output.WriteAsync(new byte[AnswerBytes]).AsTask().WaitAsync(Deadline);
        _api.Served.SetResult();
        await UntilAsync(() => connection.ConnectionClosed.IsCancellationRequested);
        using var reader = new StreamReader(new NetworkStream(_client));
        Assert.Equal(AnswerBytes, (await reader.ReadToEndAsync().WaitAsync(Deadline)).Length);
        using var http = new HttpClient();
        Assert.Contains("synod", await http.GetStringAsync($"{_host.Addresses[0]}/version"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_intercepted_http2_connection_is_on_demand_and_keeps_its_preface()
    {
        await _client.ConnectAsync(IPAddress.Loopback, new Uri(_host.Addresses[0]).Port);
        await _client.SendAsync(Encoding.ASCII.GetBytes(Preface));
        var connection = (ClientConnection)await _api.Accepted.Task.WaitAsync(Deadline);
        Assert.True(connection.IsOnDemand);
        Assert.Equal(Preface, Encoding.ASCII.GetString((await connection.Transport.Input.ReadAsync()).Buffer));
    }

    [Fact]
    public async Task A_preface_in_two_packets_gets_Kestrels_transport_which_never_runs_inline()
    {
        using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        await _client.ConnectAsync(listener.LocalEndPoint!);
        using var transports = new SocketConnectionContextFactory(new(), NullLogger.Instance);
        var clients = new ClientConnections(1, TimeProvider.System, NullLogger.Instance);
        await using var connection = new ClientConnection(await listener.AcceptAsync(), transports, clients);
        await clients.EnterAsync(connection);
        _ = PrefaceDetection.Middleware(_ => throw new InvalidOperationException(), _api.ServeAsync, true)(connection);
        await _client.SendAsync(Encoding.ASCII.GetBytes(Preface[..10]));
        await UntilAsync(() => connection.HasTransport);
        await _client.SendAsync(Encoding.ASCII.GetBytes(Preface[10..]));
        await _api.Accepted.Task.WaitAsync(Deadline);

        var threads = new ConnectionThreads(connection);
        threads.RunInline();
        Assert.False(threads.IsInline);
        _client.Close();
        await UntilAsync(() => connection.ConnectionClosed.IsCancellationRequested);
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (!condition())
        {
            await Task.Delay(1, deadline.Token); // Sockets signal none of these conditions.
        }
    }

    private async Task<ClientConnection> ConnectAsync()
    {
        await _client.ConnectAsync(IPAddress.Loopback, new Uri(_endpoint.Addresses[0]).Port);
        return (ClientConnection)await _api.Accepted.Task.WaitAsync(Deadline);
    }

    private sealed class Api : IConnectionApi, IHttpApi
    {
        public TaskCompletionSource<ConnectionContext> Accepted { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Served { get; } = new();

        string IConnectionApi.Scheme => "test";

        IReadOnlyList<string> IConnectionApi.ListenUrls => ["test://127.0.0.1:0"];

        bool IConnectionApi.RunsInline => true;

        IReadOnlyDictionary<string, PlainPage> IHttpApi.Pages { get; } = new Dictionary<string, PlainPage>();

        IReadOnlyList<KeyValuePair<string, string>> IHttpApi.Versions => [];

        ValueTask IAsyncDisposable.DisposeAsync()
        {
            Served.TrySetResult();
            return default;
        }

        public Task ServeAsync(ConnectionContext connection)
        {
            Accepted.TrySetResult(connection);
            return Served.Task;
        }

        ConnectionDelegate IHttpApi.InterceptHttp2(ConnectionDelegate kestrel) => ServeAsync;

        Task? IHttpApi.TryServe(HttpExchange exchange) => null;

        void IHttpApi.WriteMetrics(StringBuilder text)
        {
            // This API has no metrics.
        }
    }
}

public sealed class TransportWithPollerTests() : OnDemandTransportTests(isPolled: true);

public sealed class TransportWithoutPollerTests() : OnDemandTransportTests(isPolled: false);
