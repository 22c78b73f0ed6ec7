using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Tests.Direct;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests;

/// <summary>The server ends a call at its <c>grpc-timeout</c>, even if the client does nothing.</summary>
public sealed class DeadlineTests
{
    private const string DirectType = "application/grpc";
    private const string WatchPath = "/etcdserverpb.Watch/Watch";
    private const string KeepAlivePath = "/etcdserverpb.Lease/LeaseKeepAlive";
    private const string ObservePath = "/v3electionpb.Election/Observe";
    private const string SnapshotPath = "/etcdserverpb.Maintenance/Snapshot";

    [Theory]
    [InlineData(PutPath, DirectType)]
    [InlineData(PutPath, KestrelType)]
    [InlineData(WatchPath, DirectType)]
    [InlineData(KeepAlivePath, DirectType)]
    [InlineData(ObservePath, DirectType)]
    [InlineData(SnapshotPath, DirectType)]
    public async Task A_call_whose_body_never_comes_ends(string path, string type)
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        foreach (var (stream, timeout, code) in new[] { (1, "20m", "4"), (3, "0n", "4"), (5, "5x", "13") })
        {
            Open(client, stream, path, timeout, type);
            await client.UntilAsync(() => client[stream].HasEnded);
            Assert.Equal(code, client[stream].Fields["grpc-status"]);
        }
    }

    [Theory]
    [InlineData(WatchPath)]
    [InlineData(KeepAlivePath)]
    [InlineData(ObservePath)]
    [InlineData(SnapshotPath)]
    public async Task A_stream_that_waits_for_the_node_ends(string path)
    {
        await using var api = await RunningApi.OpenAsync();
        using var client = await StrictClient.ConnectAsync(api);
        api.Node.Open.Reset();
        Open(client, 1, path, "100m");
        client.Frames.Bytes.Frame(FrameType.Data, FrameFlags.EndStream, 1, Message(path switch
        {
            WatchPath => WatchStreamTests.CreateOf("a"),
            KeepAlivePath => new LeaseKeepAliveRequest { ID = 7 },
            ObservePath => new LeaderRequest { Name = ByteString.CopyFromUtf8("e") },
            _ => new SnapshotRequest(),
        }));
        await client.UntilAsync(() => client[1].HasEnded);
        Assert.Equal("4", client[1].Fields["grpc-status"]);
    }

    [Fact]
    public async Task A_stream_whose_client_does_not_read_is_reset()
    {
        await using var api = await RunningApi.OpenAsync(
            () => new EtcdApiOptions { ClientReadMax = TimeSpan.FromMilliseconds(50) });
        await api.Client.PutAsync("a", new string('v', 200_000));
        using var client = await StrictClient.ConnectAsync(api);
        client.Set(SettingId.InitialWindowSize, 0);
        Open(client, 1, WatchPath, "300m");
        var create = WatchStreamTests.CreateOf("a");
        create.CreateRequest.StartRevision = 1;
        client.Frames.Bytes.Frame(FrameType.Data, 0, 1, Message(create));
        await client.UntilAsync(() => client[1].Reset is not null);
    }

    [Theory]
    [InlineData("/v3/kv/put", 10, "")]
    [InlineData("/v3/watch", 40, """{"create_request":{"key":"YQ=="}}""")]
    public async Task A_call_of_the_gateway_ends(string path, int length, string body)
    {
        await using var api = await RunningApi.OpenAsync();
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", new Uri(api.Address).Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"POST {path} HTTP/1.1\r\nHost: localhost\r\nGrpc-Timeout: 100m\r\nContent-Length: {length}\r\n\r\n{body}"));
        await ReadUntilAsync("context deadline exceeded");
        // The connection is still usable.
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            new string(' ', length - body.Length) + "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        await ReadUntilAsync("etcdserver\":");

        async Task ReadUntilAsync(string text)
        {
            var (answer, buffer) = ("", new byte[1024]);
            while (!answer.Contains(text, StringComparison.Ordinal))
            {
                var count = await client.GetStream().ReadAtLeastAsync(buffer, 1, cancellationToken: deadline.Token);
                answer += Encoding.ASCII.GetString(buffer, 0, count);
            }
        }
    }

    private static void Open(StrictClient client, int stream, string path, string timeout, string type = DirectType) =>
        client.Frames.Bytes.Headers(
            stream, client.Frames.Block(path, type, ("grpc-timeout", timeout)), endsStream: false);
}
