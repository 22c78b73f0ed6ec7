using System.Net;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Clients, probes and dashboards that were made for the release find what they ask for.</summary>
public sealed class ReleasedRoutesTests(ITestOutputHelper output)
{
    private const string Unimplemented = "12";

    private static readonly string[] s_unknown = ["GET /none", "POST /v3/kv/none", "gRPC /etcdserverpb.KV/None"];

    [Fact]
    public async Task Every_route_metric_and_Redis_command_exists_or_has_an_upgrade_step()
    {
        using var stores = new AllStores(hasTree: true);
        await using var cluster = await TestCluster.StartAsync(output, 3, stores.Flags);
        await stores.WaitUntilServingAsync(cluster.Nodes);
        var node = await cluster.LeaderAsync();
        await cluster.PutEventuallyAsync("key", "value", node);
        Assert.Equal(0, (await stores.KazooAsync(node, "zk.create('/node')")).ExitCode);

        var metrics = (await cluster.GetTextAsync(node, "/metrics")).Split('\n')
            .Where(line => line.StartsWith("# TYPE ", StringComparison.Ordinal)).Select(line => line.Split(' ', 3)[2]);
        Release.AssertKept("metrics.txt", metrics, static line => [line.Split(' ')[0]]);
        Release.AssertKept(
            "redis.txt", (await stores.RedisAsync(node, "command", "list")).Split('\n'),
            static line => [line.ToUpperInvariant()]);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
        List<string> served = [];
        foreach (var route in Release.Read("routes.txt").Concat(s_unknown))
        {
            served.AddRange(await IsServedAsync(http, node, route) ? [route] : []);
        }
        Assert.Empty(served.Intersect(s_unknown));
        Release.AssertKept("routes.txt", served);
    }

    /// <summary>Calls have a malformed message, so they change nothing.</summary>
    private static async Task<bool> IsServedAsync(HttpClient http, NodeUnderTest node, string route)
    {
        var (kind, url) = (route.Split(' ')[0], node.ClientUrl + route.Split(' ')[1]);
        using var request = kind switch
        {
            "GET" => new HttpRequestMessage(HttpMethod.Get, url),
            "POST" => new HttpRequestMessage(HttpMethod.Post, url) { Content = new StringContent("]") },
            _ => new HttpRequestMessage(HttpMethod.Post, url)
            {
                Content = new ByteArrayContent([0, 0, 0, 0, 1, 0xFF]) { Headers = { ContentType = new("application/grpc") } },
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            },
        };
        using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return answer.StatusCode is not (HttpStatusCode.NotFound or HttpStatusCode.NotImplemented)
            && !(answer.Headers.TryGetValues("grpc-status", out var status) && status.Single() == Unimplemented);
    }
}
