using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>The gateway over WebSockets.</summary>
public sealed class SocketTests : IAsyncLifetime
{
    private const string WatchW = """{"create_request":{"key":"dw=="}}""";
    private static readonly HttpMessageInvoker s_http = new(new SocketsHttpHandler());
    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Every_request_and_every_response_of_a_watch_is_one_message(string version)
    {
        using var socket = await OpenAsync("/v3/watch", http => http.HttpVersion = Version.Parse(version));
        await SendAsync(socket, WatchW);
        Assert.True((await ResultAsync(socket)).GetProperty("created").GetBoolean());
        await PutAsync("dw==", "MQ==");
        var kv = (await ResultAsync(socket)).GetProperty("events")[0].GetProperty("kv");
        Assert.Equal(("dw==", "MQ=="), (kv.GetProperty("key").GetString(), kv.GetProperty("value").GetString()));
        await SendAsync(socket, """{"create_request":{"key":"eA=="}}""");
        var second = await ResultAsync(socket);
        Assert.Equal("1", second.GetProperty("watch_id").GetString());
        await SendAsync(socket, """{"cancel_request":{"watch_id":"0"}}""");
        Assert.True((await ResultAsync(socket)).GetProperty("canceled").GetBoolean());
        await PutAsync("dw==", "Mg==");
        await PutAsync("eA==", "Mw==");
        Assert.Equal(
            "eA==",
            (await ResultAsync(socket)).GetProperty("events")[0].GetProperty("kv").GetProperty("key").GetString());
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, Deadline());
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 0));
    }

    [Fact]
    public async Task A_lease_is_kept_alive_with_a_message_for_each_renewal()
    {
        using (var grant = await OpenAsync("/v3/lease/grant"))
        {
            await SendAsync(grant, """{"TTL":"60","ID":"77"}""");
            Assert.Contains("\"ID\":\"77\"", await ReceiveAsync(grant), StringComparison.Ordinal);
            Assert.Null(await ReceiveAsync(grant));
        }
        using var socket = await OpenAsync("/v3/lease/keepalive");
        for (var i = 0; i < 3; i++)
        {
            await SendAsync(socket, """{"ID":"77"}""");
            Assert.Equal("60", (await ResultAsync(socket)).GetProperty("TTL").GetString());
        }
    }

    [Fact]
    public async Task An_error_is_the_last_message_before_the_socket_closes()
    {
        using (var put = await OpenAsync("/v3/kv/put"))
        {
            await SendAsync(put, """{"value":"MQ=="}""");
            Assert.Equal(
                """{"error":"etcdserver: key is not provided","message":"etcdserver: key is not provided","code":3}""",
                await ReceiveAsync(put));
            Assert.Null(await ReceiveAsync(put));
        }
        using var watch = await OpenAsync("/v3/watch");
        await SendAsync(watch, WatchW);
        await ResultAsync(watch);
        await SendAsync(watch, """{"create_request":[]}""");
        using var error = JsonDocument.Parse((await ReceiveAsync(watch))!);
        Assert.Equal(3, error.RootElement.GetProperty("error").GetProperty("grpc_code").GetInt32());
        Assert.Null(await ReceiveAsync(watch));
        Assert.Equal(WebSocketCloseStatus.NormalClosure, watch.CloseStatus);
    }

    [Fact]
    public async Task A_request_can_span_several_messages_and_frames()
    {
        using var socket = await OpenAsync("/v3/watch");
        var request = Encoding.UTF8.GetBytes(WatchW);
        await socket.SendAsync(request.AsMemory(0, 10), WebSocketMessageType.Text, false, Deadline());
        await socket.SendAsync(request.AsMemory(10, 8), WebSocketMessageType.Text, true, Deadline());
        await socket.SendAsync(request.AsMemory(18), WebSocketMessageType.Binary, true, Deadline());
        Assert.True((await ResultAsync(socket)).GetProperty("created").GetBoolean());
    }

    [Fact]
    public async Task A_message_that_is_too_long_closes_the_socket()
    {
        using var socket = await OpenAsync("/v3/kv/put");
        var piece = new byte[1 << 20];
        Array.Fill(piece, (byte)' ');
        try
        {
            for (var i = 0; i < 8; i++)
            {
                await socket.SendAsync(piece, WebSocketMessageType.Text, false, Deadline());
            }
        }
        catch (WebSocketException)
        {
            return; // The server closed the socket during the send.
        }
        Assert.Null(await ReceiveAsync(socket));
        Assert.Equal(WebSocketCloseStatus.MessageTooBig, socket.CloseStatus);
    }

    [Fact]
    public async Task An_aborted_connection_leaves_no_watcher()
    {
        using (var socket = await OpenAsync("/v3/watch"))
        {
            await SendAsync(socket, WatchW);
            await ResultAsync(socket);
            await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 1));
            socket.Abort();
        }
        await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 0));
    }

    [Fact]
    public async Task Shutdown_closes_the_sockets()
    {
        using var socket = await OpenAsync("/v3/watch");
        await SendAsync(socket, WatchW);
        await ResultAsync(socket);
        var closing = _api.Host.DisposeAsync();
        string? last;
        do
        {
            last = await ReceiveAsync(socket);
        }
        while (last is not null);
        await closing;
    }

    [Fact]
    public async Task The_number_of_open_sockets_is_limited()
    {
        await using var narrow = await RunningApi.OpenAsync(
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], WebSocketsMax = 1 });
        using var first = new ClientWebSocket();
        await first.ConnectAsync(SocketUri(narrow, "/v3/watch"), Deadline());
        using var second = new ClientWebSocket();
        second.Options.CollectHttpResponseDetails = true;
        await Assert.ThrowsAsync<WebSocketException>(
            () => second.ConnectAsync(SocketUri(narrow, "/v3/watch"), Deadline()));
        Assert.Equal(HttpStatusCode.TooManyRequests, second.HttpStatusCode);
    }

    [Fact]
    public async Task A_handshake_without_a_key_is_refused_and_one_with_a_token_selects_its_protocol()
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Get, _api.Address + "/v3/watch");
        request.Headers.Add("Connection", "Upgrade");
        request.Headers.Add("Upgrade", "websocket");
        using var response = await http.SendAsync(request);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        using var socket = await OpenAsync("/v3/watch", options =>
        {
            options.AddSubProtocol("Bearer");
            options.AddSubProtocol("abc.1");
        });
        Assert.Equal("Bearer", socket.SubProtocol);
        await SendAsync(socket, WatchW);
        Assert.True((await ResultAsync(socket)).GetProperty("created").GetBoolean());
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_page_with_a_foreign_origin_gets_no_socket(string version)
    {
        foreach (var origin in (string[])["https://evil.example", "http://127.0.0.1:1", "http://127.0.0.1", "null"])
        {
            await Assert.ThrowsAsync<WebSocketException>(() => OpenAsync("/v3/watch", http =>
            {
                http.HttpVersion = Version.Parse(version);
                http.SetRequestHeader("Origin", origin);
            }));
        }
        using var own = await OpenAsync("/v3/watch", http =>
        {
            http.HttpVersion = Version.Parse(version);
            http.SetRequestHeader("Origin", _api.Address);
        });
        await SendAsync(own, WatchW);
        Assert.True((await ResultAsync(own)).GetProperty("created").GetBoolean());
    }

    [Fact]
    public async Task A_value_in_a_thousand_pieces_is_one_request()
    {
        using var socket = await OpenAsync("/v3/kv/put");
        var request = Encoding.UTF8.GetBytes($$"""{"key":"dw==","value":"{{new string('A', 1_000_000)}}"}""");
        var piece = request.Length / 1000;
        for (var at = 0; at < request.Length; at += piece)
        {
            var bytes = request.AsMemory(at, Math.Min(piece, request.Length - at));
            await socket.SendAsync(bytes, WebSocketMessageType.Text, at + piece >= request.Length, Deadline());
        }
        Assert.Contains("revision", await ReceiveAsync(socket), StringComparison.Ordinal);
    }

    /// <summary>Otherwise each socket that does not read would keep an answer, and no limit would count them.</summary>
    [Fact]
    public async Task A_large_answer_counts_in_the_budget_until_it_is_read()
    {
        await _api.DisposeAsync();
        // The conversion of the value needs all but one megabyte, and its JSON is longer than that.
        _api = await RunningApi.OpenAsync(() => new() { AnswersBytesMax = 17_000_000, MessageBytesMax = 1_050_000 });
        await _api.Client.PutAsync("w", new string('v', 1_000_000));
        using var unread = await AskAsync();
        await unread.ReceiveAsync(new byte[1], Deadline());
        Assert.False(await IsAnsweredAsync());
        await ReceiveAsync(unread);
        await Eventually.HoldsAsync(IsAnsweredAsync);

        async Task<ClientWebSocket> AskAsync()
        {
            // The window of HTTP/2 holds the answer back. The buffers of a socket could take all of it.
            var socket = await OpenAsync("/v3/kv/range", http => http.HttpVersion = HttpVersion.Version20);
            await SendAsync(socket, """{"key":"dw=="}""");
            return socket;
        }

        async Task<bool> IsAnsweredAsync()
        {
            using var socket = await AskAsync();
            return !(await ReceiveAsync(socket))!.Contains("the answer is too large", StringComparison.Ordinal);
        }
    }

    private async Task<ClientWebSocket> OpenAsync(string path, Action<ClientWebSocketOptions>? configure = null)
    {
        var socket = new ClientWebSocket();
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        configure?.Invoke(socket.Options);
        await socket.ConnectAsync(SocketUri(_api, path), s_http, Deadline());
        return socket;
    }

    private static Uri SocketUri(RunningApi api, string path) =>
        new(api.Address.Replace("http:", "ws:", StringComparison.Ordinal) + path);

    private static CancellationToken Deadline() => new CancellationTokenSource(Deadlines.Call).Token;

    private static async Task SendAsync(ClientWebSocket socket, string text) =>
        await socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, true, Deadline());

    /// <summary>Receives the next message; null after the server closed the socket.</summary>
    private static async Task<string?> ReceiveAsync(ClientWebSocket socket)
    {
        var message = new MemoryStream();
        var buffer = new byte[4096];
        while (true)
        {
            var received = await socket.ReceiveAsync(buffer, Deadline());
            if (received.MessageType == WebSocketMessageType.Close)
            {
                return null;
            }
            Assert.Equal(WebSocketMessageType.Text, received.MessageType);
            message.Write(buffer, 0, received.Count);
            if (received.EndOfMessage)
            {
                return Encoding.UTF8.GetString(message.ToArray());
            }
        }
    }

    private static async Task<JsonElement> ResultAsync(ClientWebSocket socket)
    {
        using var message = JsonDocument.Parse(await ReceiveAsync(socket) ?? "null");
        return message.RootElement.GetProperty("result").Clone();
    }

    private async Task PutAsync(string key, string value)
    {
        using var socket = await OpenAsync("/v3/kv/put");
        await SendAsync(socket, $$"""{"key":"{{key}}","value":"{{value}}"}""");
        Assert.Contains("revision", await ReceiveAsync(socket), StringComparison.Ordinal);
    }
}
