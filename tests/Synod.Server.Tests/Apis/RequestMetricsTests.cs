using Synod.Api.Zeo.Tests;
using Synod.EndToEnd.Tests.Overload;

namespace Synod.Server.Tests.Apis;

/// <summary>The same requests give the same metrics on every port.</summary>
[Trait("Category", "Slow")]
public sealed class RequestMetricsTests : IDisposable
{
    private const int ValueBytes = 100_000;

    private static readonly Dictionary<string, string> s_schemes =
        new() { ["redis"] = "redis", ["s3"] = "http", ["zeo"] = "zeo", ["zeromq"] = "tcp" };

    private readonly Dictionary<string, int> _ports = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    public static TheoryData<string> Apis => new(s_schemes.Keys.Append("etcd"));

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Results_durations_and_bytes_are_counted(string api)
    {
        await using var node = await StartAsync("n1", FlagsOf(api == "etcd" ? [] : [api]));
        var port = PortOf(node, api);
        Assert.Equal((0, 0, 0), await ResultsAsync(node, api, atLeast: 0));

        Step[] steps = [.. api == "s3" ? [S3Port.CreateBucket] : Array.Empty<Step>(), .. port.Write(1, ValueBytes)];
        Assert.Null(await PortClient.RunAsync(port, steps, _deadline.Token));
        using var reader = new PortClient(port); // It stays open, because S3 counts a request after its last byte.
        Assert.Null(await reader.BeginAsync([port.Read(1)], default, _deadline.Token));
        Assert.NotNull(await PortClient.RunAsync(port, [port.Mistake], _deadline.Token));

        // ZEO needs a registration on each connection, and four calls for a write.
        var ok = api switch { "s3" => 3, "zeo" => 8, _ => 2 };
        Assert.Equal((ok, 1, 0), await ResultsAsync(node, api, atLeast: ok + 1));
        Assert.Equal(ok + 1, await MetricAsync("request_duration_seconds_count"));
        Assert.InRange(await MetricAsync("request_duration_seconds_sum"), 1e-6, 120);
        Assert.InRange(await MetricAsync("received_bytes_total"), ValueBytes, ValueBytes + 1000);
        Assert.InRange(await MetricAsync("sent_bytes_total"), ValueBytes, ValueBytes + 1000);

        Task<double> MetricAsync(string name) => node.MetricAsync($$"""synod_api_{{name}}{api="{{api}}"}""");
    }

    [Fact]
    public async Task A_write_without_a_quorum_is_an_error_of_the_server()
    {
        string[] peers = [$"{ServerUnderTest.FreeUrl()}", $"{ServerUnderTest.FreeUrl()}"];
        var cluster = $"--initial-cluster=n1={peers[0]},n2={peers[1]}";
        var other = StartAsync("n2", ["--name=n2", cluster, "--listen-peer-urls", peers[1]]);
        await using var node =
            await StartAsync("n1", ["--name=n1", cluster, "--listen-peer-urls", peers[0], .. FlagsOf(s_schemes.Keys)]);
        await (await other).DisposeAsync();

        await Task.WhenAll(s_schemes.Keys.Append("etcd").Select(async api =>
        {
            var port = PortOf(node, api);
            Assert.NotNull(await PortClient.RunAsync(
                port, api == "s3" ? [S3Port.CreateBucket] : port.Write(1, 10), _deadline.Token));
            var (_, ofClient, ofServer) = await ResultsAsync(node, api, atLeast: 0);
            for (; ofClient + ofServer == 0; await Task.Delay(10, _deadline.Token))
            {
                (_, ofClient, ofServer) = await ResultsAsync(node, api, atLeast: 0);
            }
            Assert.Equal((api, 0.0, 1.0), (api, ofClient, ofServer));
        }));
    }

    [Fact]
    public async Task Scrapes_at_the_same_time_lack_no_series()
    {
        await using var node = await StartAsync("n1", []);
        await Parallel.ForAsync(0, 100, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (_, _) =>
            Assert.Equal((0, 0, 0), await ResultsAsync(node, "etcd", atLeast: 0)));
    }

    [Fact]
    public async Task Each_command_of_a_Redis_pipeline_counts()
    {
        await using var node = await StartAsync("n1", FlagsOf(["redis"]));
        var commands = "SET k -1\r\nGET k\r\n\r\nLPOP k\r\nNOSUCH\r\nMGET k k\r\nECHO last\r\n"u8.ToArray();
        using var client = new PortClient(PortOf(node, "redis"));
        Assert.Null(await client.BeginAsync([], commands, _deadline.Token));
        Assert.Equal((4, 2, 0), await ResultsAsync(node, "redis", atLeast: 6));
    }

    private Task<NodeWithApis> StartAsync(string directory, string[] flags) =>
        NodeWithApis.StartAsync(NodeWithApis.Read(Path.Combine(_directory, directory), flags), _deadline.Token);

    private string[] FlagsOf(IEnumerable<string> apis) =>
        [.. apis.Select(api => $"--listen-{api}-urls={s_schemes[api]}://127.0.0.1:{_ports[api] = TestPorts.Take()}")];

    private ClientPort PortOf(NodeWithApis node, string api) => api switch
    {
        "etcd" => new EtcdPort(node.ClientPort),
        "redis" => new RedisPort(_ports[api]),
        "s3" => new S3Port(_ports[api]),
        "zeo" => new ZeoPort(_ports[api]),
        _ => new ZeroMqPort(_ports[api]),
    };

    /// <summary>The requests by result. A client can have its answer before the count.</summary>
    private async Task<(double, double, double)> ResultsAsync(NodeWithApis node, string api, int atLeast)
    {
        while (true)
        {
            var (ok, ofClient, ofServer) =
                (await CountAsync("ok"), await CountAsync("client_error"), await CountAsync("server_error"));
            if (ok + ofClient + ofServer >= atLeast)
            {
                return (ok, ofClient, ofServer);
            }
            await Task.Delay(10, _deadline.Token);
        }

        Task<double> CountAsync(string result) =>
            node.MetricAsync($$"""synod_api_requests_total{api="{{api}}",result="{{result}}"}""");
    }
}
