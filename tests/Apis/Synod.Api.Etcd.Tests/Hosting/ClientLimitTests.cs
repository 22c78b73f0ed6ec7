using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>A client above a limit gets an error immediately.</summary>
public sealed class ClientLimitTests
{
    private const string WatchPath = "/etcdserverpb.Watch/Watch";
    private const string PutPath = "/etcdserverpb.KV/Put";
    private const string LockPath = "/v3lockpb.Lock/Lock";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task More_than_a_thousand_waiting_locks_on_a_connection_do_not_delay_the_unlock()
    {
        const int Waiting = 1_100;
        await using var api = await RunningApi.OpenAsync();
        var request = new LockRequest { Name = ByteString.CopyFromUtf8("l") };
        var held = await api.Client.CallAsync(LockPath, request, LockResponse.Parser);
        var waiting = Enumerable.Range(0, Waiting)
            .Select(_ => api.Client.CallAsync(LockPath, request, LockResponse.Parser)).ToList();
        await Eventually.HoldsAsync(() => Task.FromResult(api.Node.Hub.Watchers >= Waiting));
        await api.Client.CallAsync(
            "/v3lockpb.Lock/Unlock", new UnlockRequest { Key = held.Key }, UnlockResponse.Parser);
        await (await Task.WhenAny(waiting)).WaitAsync(Deadlines.Call);
    }

    [Fact]
    public async Task A_stream_above_the_limit_is_refused_and_short_calls_still_succeed()
    {
        await using var api = await RunningApi.OpenAsync(
            () => new EtcdApiOptions { OpenCallsMax = 10 });
        var watches = new List<GrpcDuplex>();
        for (var i = 0; i < 9; i++)
        {
            watches.Add(await api.Client.OpenAsync(WatchPath));
        }
        var refused = await api.Client.FailAsync(WatchPath, new WatchRequest());
        Assert.Equal((8, true), (refused.Code, refused.TrailersOnly));
        Assert.Contains("too many open calls", refused.Message, StringComparison.Ordinal);
        await api.Client.PutAsync("a", "1");
        watches.ForEach(watch => watch.Dispose());
        await Eventually.HoldsAsync(async () =>
        {
            using var again = await api.Client.OpenAsync(WatchPath);
            try
            {
                await again.SendAsync(WatchStreamTests.CreateOf("a"));
                return await again.NextAsync(WatchResponse.Parser) is not null;
            }
            catch (OperationCanceledException)
            {
                return false; // Refused, because the API has not detected the closed streams yet.
            }
        });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Above_the_limit_new_clients_get_the_reason_while_operators_and_old_clients_are_served()
    {
        await using var api = await RunningApi.OpenAsync(
            http: new HttpHostOptions { ListenUrls = ["http://127.0.0.1:0"], ConnectionsMax = 3 });
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a") };
        await api.Client.PutAsync("a", "1");
        var others = new List<Socket>();
        while (others.Count < 3 + ClientConnections.SparesMax)
        {
            others.Add(await ConnectAsync(api));
        }
        Assert.Equal(0, await ReceiveAsync(others[2])); // The oldest spare connection makes room for the last.
        using var late = new GrpcClient(api.Address);
        await late.CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser);
        var refused = await late.FailAsync(PutPath, put);
        Assert.Equal(14, refused.Code);
        Assert.Contains("its limit of open files", refused.Message, StringComparison.Ordinal);
        await api.Client.PutAsync("a", "2");
        others.ForEach(socket => socket.Dispose());
        await Eventually.HoldsAsync(async () =>
        {
            using var client = new GrpcClient(api.Address);
            var (ending, _) = await client.SendAsync(PutPath, GrpcClient.Frame(put.ToByteArray()));
            return ending.Code == 0; // The API needs time to detect the closed connections.
        });
    }

    private static async Task<Socket> ConnectAsync(RunningApi api)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(api.Address).Port);
        return socket;
    }

    private static async Task<int> ReceiveAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        try
        {
            return await socket.ReceiveAsync(new byte[1], deadline.Token);
        }
        catch (SocketException)
        {
            return 0; // A reset closes the connection, too.
        }
    }
}
