using System.Net.Sockets;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Grpc.Core;
using StackExchange.Redis;
using Synod.Client.ZeroMq;
using Synod.EndToEnd.Tests.Releases;
using Synod.EndToEnd.Tests.S3;
using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests.Basics;

/// <summary>A client that stores a text under a name through one node, and reads it through another one.</summary>
internal sealed record ApiClient(
    string Api,
    Func<NodeUnderTest, string, string, Task> WriteAsync,
    Func<NodeUnderTest, string, Task<string?>> ReadAsync);

/// <summary>A client for each API of a server. Each call has a connection of its own, to the given node.</summary>
internal sealed class NuGetClients(int nodes)
{
    private static readonly string[] s_schemes = ["redis", "http", "zeo", "zookeeper", "tcp"];
    private static readonly string[] s_apis = ["redis", "s3", "zeo", "zookeeper", "zeromq"];

    private readonly int _firstPort = TestPorts.Take(nodes * s_apis.Length);

    public IReadOnlyList<ApiClient> All =>
    [
        new("etcd", WriteKeyAsync, ReadKeyAsync),
        new("Redis", WriteRegisterAsync, ReadRegisterAsync),
        new("S3", WriteObjectAsync, ReadObjectAsync),
        new("ZEO", WriteNoteAsync, ReadNoteAsync),
        new("ZooKeeper", WriteNodeAsync, ReadNodeAsync),
        new("ZeroMQ", WriteFrameAsync, ReadFrameAsync),
    ];

    /// <summary>Whether an exception says that the node cannot serve at the moment.</summary>
    public static bool IsTemporary(Exception e) =>
        e is RpcException or RedisException or AmazonServiceException or HttpRequestException or IOException
            or SocketException or TimeoutException or RefusedException { Reason: "timeout" };

    public string[] FlagsOf(NodeUnderTest node) =>
    [
        .. s_apis.Zip(s_schemes).SelectMany(
            each => new[] { $"--listen-{each.First}-urls", $"{each.Second}://{AddressOf(node, each.First)}" }),
    ];

    private static dotnet_etcd.EtcdClient Etcd(NodeUnderTest node) => new(
        node.ClientUrl, configureChannelOptions: static options => options.Credentials = ChannelCredentials.Insecure);

    private static async Task WriteKeyAsync(NodeUnderTest node, string name, string text)
    {
        using var client = Etcd(node);
        await client.PutAsync($"etcd/{name}", text);
    }

    private static async Task<string?> ReadKeyAsync(NodeUnderTest node, string name)
    {
        using var client = Etcd(node);
        return await client.GetValAsync($"etcd/{name}");
    }

    public int PortOf(NodeUnderTest node, string api) =>
        _firstPort + ((int.Parse(node.Name[1..], null) - 1) * s_apis.Length) + Array.IndexOf(s_apis, api);

    public string AddressOf(NodeUnderTest node, string api) => $"127.0.0.1:{PortOf(node, api)}";

    public Task<ConnectionMultiplexer> RedisAsync(NodeUnderTest node) =>
        ConnectionMultiplexer.ConnectAsync($"{AddressOf(node, "redis")},connectTimeout=30000,asyncTimeout=30000");

    private async Task WriteRegisterAsync(NodeUnderTest node, string name, string text)
    {
        await using var client = await RedisAsync(node);
        await client.GetDatabase().StringSetAsync(name, text);
    }

    private async Task<string?> ReadRegisterAsync(NodeUnderTest node, string name)
    {
        await using var client = await RedisAsync(node);
        return await client.GetDatabase().StringGetAsync(name);
    }

    public AmazonS3Client S3(NodeUnderTest node) =>
        new("root", "any", new AmazonS3Config { ServiceURL = $"http://{AddressOf(node, "s3")}", MaxErrorRetry = 0 });

    private async Task WriteObjectAsync(NodeUnderTest node, string name, string text)
    {
        using var client = S3(node);
        await client.PutBucketAsync(S3Cluster.Bucket);
        await S3Cluster.PutAsync(client, name, Encoding.UTF8.GetBytes(text));
    }

    private async Task<string?> ReadObjectAsync(NodeUnderTest node, string name)
    {
        using var client = S3(node);
        return await S3Cluster.GetAsync(client, name) is { } content ? Encoding.UTF8.GetString(content) : null;
    }

    private ObjectStore<Notes> Zodb(NodeUnderTest node) =>
        ObjectStore.Connect<Notes>(AddressOf(node, "zeo"), options: new() { Timeout = TestCluster.Patience });

    private async Task WriteNoteAsync(NodeUnderTest node, string name, string text)
    {
        await using var database = Zodb(node);
        await database.WriteAsync(notes =>
        {
            notes.Lines.Add($"{name}={text}");
            return Task.CompletedTask;
        });
    }

    private async Task<string?> ReadNoteAsync(NodeUnderTest node, string name)
    {
        await using var database = Zodb(node);
        var lines = await database.ReadAsync(static notes => Task.FromResult(notes.Lines.ToList()));
        return lines.Select(static line => line.Split('=')).LastOrDefault(parts => parts[0] == name)?[1];
    }

    private async Task WriteNodeAsync(NodeUnderTest node, string name, string text)
    {
        using var session = await ZooKeeperSession.OpenAsync(PortOf(node, "zookeeper"));
        await session.CreateAsync($"/{name}", text);
    }

    private async Task<string?> ReadNodeAsync(NodeUnderTest node, string name)
    {
        using var session = await ZooKeeperSession.OpenAsync(PortOf(node, "zookeeper"));
        return await session.GetAsync($"/{name}");
    }

    private ZeroMqClient ZeroMq(NodeUnderTest node) =>
        new($"tcp://{AddressOf(node, "zeromq")}") { RequestTimeout = TestCluster.Patience };

    private async Task WriteFrameAsync(NodeUnderTest node, string name, string text)
    {
        await using var client = ZeroMq(node);
        await client.PutAsync($"zeromq/{name}", text);
    }

    private async Task<string?> ReadFrameAsync(NodeUnderTest node, string name)
    {
        await using var client = ZeroMq(node);
        return (await client.GetAsync($"zeromq/{name}"))?.Value.ToString();
    }
}
