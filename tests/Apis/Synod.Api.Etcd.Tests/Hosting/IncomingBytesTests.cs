using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Tests.Direct;
using Synod.Node.Limits;
using Synod.Protocol.Etcd.Http2;
using Synod.Transport.Tests.World;

namespace Synod.Api.Etcd.Tests;

/// <summary>Incomplete large requests cannot use all memory.</summary>
public sealed class IncomingBytesTests
{
    private const int HeldBytes = 150_000;

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("/v3/kv/put", "application/json", """{"key":"YQ==","value":" """)]
    [InlineData("/v3/watch", "application/json", """{"create_request":{"key":" """)]
    public async Task Incomplete_requests_above_the_limit_are_refused_and_small_ones_succeed(
        string path, string type, string beginning)
    {
        await using var api = await RunningApi.OpenAsync(static () => new EtcdApiOptions
        {
            RequestsBytesMax = 2_500_000,
        });
        var half = Encoding.ASCII.GetBytes(beginning.TrimEnd() + new string('A', 1_000_000));
        var head = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture,
            $"POST {path} HTTP/1.1\r\nHost: a\r\nContent-Type: {type}\r\nContent-Length: {half.Length + 100}\r\n\r\n"));
        var clients = new List<Socket>();
        try
        {
            for (var i = 0; i < 3; i++)
            {
                var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
                clients.Add(client);
                await client.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
                await client.SendAsync(head);
                await client.SendAsync(half);
            }
            // Two requests fit into the limit, so one of the three gets an error.
            var answers = clients.Select(client => client.ReceiveAsync(new byte[12])).ToList();
            var first = await Task.WhenAny(answers);
            Assert.Equal(12, await first);
            await api.Client.PutAsync("small", "1");
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
        await Eventually.HoldsAsync(async () =>
        {
            using var http = new HttpClient();
            using var body = new StringContent($$"""{"key":"YQ==","value":"{{new string('A', 1_800_000)}}"}""");
            using var response = await http.PostAsync(new Uri(api.Address + "/v3/kv/put"), body);
            return response.StatusCode == HttpStatusCode.OK;
        });
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("application/grpc")]
    [InlineData(RequestFrames.KestrelType)]
    [Checklist("30")]
    public async Task A_stalled_call_loses_its_memory_when_another_one_is_refused(string type)
    {
        await using var api = await OpenSmallAsync();
        using var client = await StrictClient.ConnectAsync(api);
        await client.PingAsync();
        client.Frames.Bytes.Headers(1, client.Frames.Block(RequestFrames.PutPath, type), endsStream: false);
        foreach (var part in RequestFrames.PutOf("k", new byte[2 * HeldBytes])[..HeldBytes].Chunk(10_000))
        {
            client.Frames.Bytes.Frame(FrameType.Data, 0, 1, part);
        }
        await client.PingAsync();
        await CompeteAsync(api, client.UntilAsync(() => client[1] is { HasEnded: true } or { Reset: not null }));
        await client.PingAsync(); // The other streams of the connection continue.
    }

    [Fact]
    [Checklist("30")]
    public async Task A_stalled_JSON_request_loses_its_memory_when_another_one_is_refused()
    {
        await using var api = await OpenSmallAsync();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
        await client.SendAsync(Encoding.ASCII.GetBytes(
            "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 999999\r\n\r\n{\"key\":\""
            + new string('A', HeldBytes)));
        await CompeteAsync(api, Record.ExceptionAsync(() => client.ReceiveAsync(new byte[1])).AsTask());
    }

    /// <summary>Kestrel cannot read again after a body has ended while examined bytes of it were kept.</summary>
    [Theory]
    [InlineData("/v3/kv/put", "")]
    [InlineData("/v3/watch", """{"create_request":{"key":"YQ=="}}""")]
    public async Task A_client_that_leaves_in_a_JSON_value_causes_no_warning(string path, string before)
    {
        using var log = new CollectedLog(static () => { });
        var ledger = new MemoryLedger();
        await using var api = await RunningApi.OpenAsync(() => new EtcdApiOptions { Ledger = ledger }, loggers: log);
        var held = ledger.Claim("etcd", "requests", 0, 0).Used!;
        var value = "{\"key\":\"".PadRight(HeldBytes, 'A');
        using (var client = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await client.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
            await client.SendAsync(Encoding.ASCII.GetBytes(
                $"POST {path} HTTP/1.1\r\nHost: a\r\nContent-Length: 999999\r\n\r\n{before}{value}"));
            await Eventually.HoldsAsync(() => Task.FromResult(held() == HeldBytes));
            client.Shutdown(SocketShutdown.Send);
            using var http = new HttpClient();
            await Eventually.HoldsAsync(async () => (await http.GetStringAsync(new Uri(api.Address + "/metrics")))
                .Contains("\nsynod_api_connections 1\n", StringComparison.Ordinal));
        }
        Assert.Equal(0, log.CountOf("abnormally"));
    }

    private static Task<RunningApi> OpenSmallAsync() => RunningApi.OpenAsync(
        static () => new EtcdApiOptions
        {
            RequestsBytesMax = HeldBytes + 50_000,
            ClientReadMax = TimeSpan.FromMilliseconds(200),
        },
        http: new() { ListenUrls = ["http://127.0.0.1:0"], ConnectionsMax = 100 }); // Each gets a large window.

    /// <summary>Sends requests that need the memory of the stalled one, until that has ended.</summary>
    private static async Task CompeteAsync(RunningApi api, Task stalled)
    {
        await api.Client.PutAsync("small", "1");
        await Eventually.HoldsAsync(async () =>
        {
            await Record.ExceptionAsync(() => api.Client.PutAsync("long", new string('v', HeldBytes)));
            return stalled.IsCompleted;
        });
        await stalled;
        await Eventually.HoldsAsync(async () =>
            await Record.ExceptionAsync(() => api.Client.PutAsync("long", new string('v', HeldBytes))) is null);
    }
}
