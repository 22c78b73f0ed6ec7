using System.Net;
using System.Net.Sockets;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Tests;

public sealed class OpeningTests
{
    [Fact]
    public async Task A_port_in_use_is_reported_in_one_line()
    {
        await using var first = await RunningApi.OpenAsync();
        var error = await Assert.ThrowsAsync<NodeStartException>(
            () => RunningApi.OpenAsync(http: new HttpHostOptions { ListenUrls = [first.Address] }));
        Assert.Contains("in use", error.Message, StringComparison.Ordinal);
        Assert.Contains(first.Address, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        await first.Client.PutAsync("a", "1");
    }

    [Theory]
    [InlineData("https://127.0.0.1:0", "TLS")]
    [InlineData("127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("http://127.0.0.1:0/path", "path")]
    [InlineData("http://some.name:0", "some.name")]
    public async Task An_invalid_listen_address_is_named_in_the_error(string url, string named)
    {
        var error = await Assert.ThrowsAsync<NodeStartException>(
            () => RunningApi.OpenAsync(http: new HttpHostOptions { ListenUrls = [url] }));
        Assert.Contains(named, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Fact]
    public async Task All_listen_addresses_are_served()
    {
        await using var api = await RunningApi.OpenAsync(
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0", "http://localhost:0"] });
        Assert.Equal(2, api.Host.Addresses.Count);
        foreach (var address in api.Host.Addresses)
        {
            using var client = new GrpcClient(address);
            await client.PutAsync("a", address);
        }
        Assert.Equal(2, api.Node.Writes);
    }

    [Fact]
    [Trait("System", "Linux")]
    [Trait("Category", "System")]
    public async Task A_socket_file_is_served_and_one_left_by_a_killed_process_is_replaced()
    {
        var directory = Directory.CreateTempSubdirectory("synod-api-");
        try
        {
            var path = Path.Combine(directory.FullName, "client.sock");
            // The file remains after the socket is closed, as after a kill.
            using (var killed = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
            {
                killed.Bind(new UnixDomainSocketEndPoint(path));
                File.Move(path, path + ".kept");
            }
            File.Move(path + ".kept", path);
            await using var api = await RunningApi.OpenAsync(
                http: new HttpHostOptions { ListenUrls = ["unix://" + path] });
            var curl = await Tool.RunAsync(
                "curl", "curl", ["-s", "--unix-socket", path, "-w", "%{http_code}", "http://localhost/version"]);
            Assert.EndsWith("200", curl.Output, StringComparison.Ordinal);
            var python = await Tool.RunAsync("/usr/bin/python3", "python3-etcd3", ["-c", $"""
                import grpc
                from etcd3.etcdrpc import rpc_pb2, rpc_pb2_grpc
                kv = rpc_pb2_grpc.KVStub(grpc.insecure_channel('unix:{path}'))
                print(kv.Range(rpc_pb2.RangeRequest(key=b'a'), timeout=20).count)
                """]);
            Assert.Equal("0", python.Output.Trim());
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task An_ordinary_file_is_not_replaced()
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, "precious");
            var refusal = await Assert.ThrowsAsync<NodeStartException>(
                () => RunningApi.OpenAsync(http: new HttpHostOptions { ListenUrls = ["unix://" + path] }));
            Assert.EndsWith("exists and is not a socket", refusal.Message, StringComparison.Ordinal);
            Assert.Equal("precious", await File.ReadAllTextAsync(path));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Theory]
    [Trait("Category", "System")]
    [InlineData("--http1.0")]
    [InlineData("--http1.1")]
    [InlineData("--http2-prior-knowledge")]
    public async Task The_default_health_check_of_load_balancers_succeeds(string version)
    {
        await using var api = await RunningApi.OpenAsync();
        var curl = await Tool.RunAsync(
            "curl", "curl", ["-s", version, "-X", "OPTIONS", "-w", "%{http_code}", api.Address + "/"]);
        Assert.Equal("200", curl.Output);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_bytes_on_the_port_do_not_affect_other_clients(int seed)
    {
        await using var api = await RunningApi.OpenAsync();
        var random = new Random(seed);
        for (var i = 0; i < 20; i++)
        {
            var bytes = new byte[random.Next(1, 4096)];
            random.NextBytes(bytes);
            if (i % 3 == 0)
            {
                "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8[..Math.Min(24, bytes.Length)].CopyTo(bytes);
            }
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
            await socket.SendAsync(bytes);
            socket.Shutdown(SocketShutdown.Send);
            using var deadline = new CancellationTokenSource(Deadlines.Call);
            var answer = new byte[4096];
            try
            {
                while (await socket.ReceiveAsync(answer, deadline.Token) > 0)
                {
                    // The server sends an HTTP/1.1 error or a GOAWAY, then closes the connection.
                }
            }
            catch (SocketException)
            {
                // A reset closes the connection, too.
            }
        }
        await api.Client.PutAsync("a", "1");
    }

    [Fact]
    public async Task Shutdown_ends_watch_streams_with_a_status()
    {
        var api = await RunningApi.OpenAsync();
        using var watch = await api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(WatchStreamTests.CreateOf("a"));
        Assert.True((await watch.NextAsync()).Created);
        var closing = api.Host.DisposeAsync();
        Assert.Null(await watch.NextAsync(Synod.Protocol.Etcd.WatchResponse.Parser));
        Assert.Equal(new GrpcEnding(14, "etcdserver: server stopped", false), watch.Ending);
        watch.Dispose();
        await closing;
        await api.DisposeAsync();
    }
}
