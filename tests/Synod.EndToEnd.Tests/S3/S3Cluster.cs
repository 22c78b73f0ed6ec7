using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Synod.EndToEnd.Tests.S3;

/// <summary>Real processes with an object store and one bucket. Node n listens for S3 clients on 127.0.0.n.</summary>
internal sealed class S3Cluster : IAsyncDisposable
{
    public const string Bucket = "bucket";

    private readonly int _port = TestPorts.Take();
    private readonly List<AmazonS3Client> _clients = [];

    public TestCluster Cluster { get; private set; } = null!;

    public IReadOnlyList<NodeUnderTest> Nodes => Cluster.Nodes;

    public string Secret { get; private set; } = "any";

    public static byte[] Content(int seed, int length)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    public static string[] ChunksOf(NodeUnderTest node) =>
        [.. Directory.GetDirectories(Path.Combine(node.DataDirectory, "chunks")).SelectMany(Directory.GetFiles)];

    public static Task<PutObjectResponse> PutAsync(IAmazonS3 client, string key, byte[] content) =>
        client.PutObjectAsync(new() { BucketName = Bucket, Key = key, InputStream = new MemoryStream(content) });

    /// <summary>Returns null if the key does not exist.</summary>
    public static async Task<byte[]?> GetAsync(IAmazonS3 client, string key)
    {
        try
        {
            using var answer = await client.GetObjectAsync(Bucket, key);
            using var content = new MemoryStream();
            await answer.ResponseStream.CopyToAsync(content);
            return content.ToArray();
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    public static async Task<bool> SucceedsAsync(Task request)
    {
        try
        {
            await request;
            return true;
        }
        catch (Exception e) when (e is AmazonServiceException or HttpRequestException or IOException)
        {
            return false;
        }
    }

    public async Task StartAsync(ITestOutputHelper output, int nodes, params string[] more)
    {
        Cluster = await TestCluster.StartAsync(output, nodes, [.. Flags(TestCluster.NodeNumber), .. more]);
        await WaitUntilServingAsync();
    }

    public async Task WaitUntilServingAsync()
    {
        foreach (var client in Nodes.Where(node => node.IsRunning).Select(Client))
        {
            await TestCluster.WaitAsync("S3 is served", () => SucceedsAsync(client.PutBucketAsync(Bucket)));
        }
    }

    public void Start(NodeUnderTest node, params string[] more) => node.Start([.. Flags(node.Name[1..]), .. more]);

    public string UrlOf(NodeUnderTest node) => $"http://127.0.0.{node.Name[1..]}:{_port}";

    public AmazonS3Client Client(NodeUnderTest node)
    {
        _clients.Add(new("root", Secret, new AmazonS3Config { ServiceURL = UrlOf(node), MaxErrorRetry = 0 }));
        return _clients[^1];
    }

    public async Task EnableAuthenticationAsync()
    {
        await EtcdctlAsync("user add root:secret");
        await EtcdctlAsync("auth enable");
        var keys =
            await RunningCommand.RunAsync("curl", "-su", "root:secret", "-d", "", $"{UrlOf(Nodes[0])}/?access-key");
        Assert.StartsWith("aws_access_key_id=root", keys.Output);
        Secret = keys.Output.Split('=')[^1].Trim();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await (Cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    private async Task EtcdctlAsync(string words)
    {
        var result = await RunningCommand.EtcdctlAsync(Cluster.Endpoints, words.Split(' '));
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    private string[] Flags(string number) =>
        ["--listen-s3-urls", $"http://127.0.0.{number}:{_port}", "--s3-collect-interval", "200ms"];
}
