using Synod.EndToEnd.Tests.S3;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Short chunks that arrive together share a file.</summary>
public sealed class StoredPackTests(ITestOutputHelper output)
{
    private const int Together = 16;
    private const int ObjectBytes = 5000;

    // The address of the peer is part of the cluster's identity.
    private static readonly NodePlace[] s_places = [new("127.0.0.1", "127.181.11.1", []) { PeerPort = 2380 }];

    private readonly string _url = $"http://127.0.0.1:{TestPorts.Take()}";

    [Fact]
    public async Task Packed_objects_survive_a_crash_refill_a_member_and_leave_the_disk_when_deleted()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3);
        var (client, wiped) = (s3.Client(s3.Nodes[0]), s3.Nodes[2]);
        var count = await PutUntilPackedAsync(
            s3.Nodes, number => S3Cluster.PutAsync(client, $"{number}", ContentOf(number)));
        await Task.WhenAll(s3.Nodes.Select(static node => node.KillAsync()));
        foreach (var node in s3.Nodes)
        {
            s3.Start(node);
        }
        await Task.WhenAll(s3.Nodes.Select(node => s3.Cluster.WaitUntilReadyAsync(node)));
        await wiped.KillAsync();
        wiped.Wipe();
        s3.Start(wiped);
        await s3.Cluster.WaitUntilReadyAsync(wiped);
        await s3.WaitUntilServingAsync();

        client = s3.Client(wiped);
        for (var number = 0; number < count; number++)
        {
            Assert.Equal(ContentOf(number), await S3Cluster.GetAsync(client, $"{number}"));
            await client.DeleteObjectAsync(S3Cluster.Bucket, $"{number}");
        }
        await TestCluster.WaitAsync(
            "all files are deleted", () => Task.FromResult(!s3.Nodes.SelectMany(S3Cluster.ChunksOf).Any()));
    }

    [Fact]
    public async Task A_backup_has_the_packed_objects()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1);
        var (node, file) = (s3.Nodes[0], Path.Combine(s3.Cluster.TemporaryDirectory, "all.backup"));
        var client = s3.Client(node);
        var count = await PutUntilPackedAsync(
            s3.Nodes, number => S3Cluster.PutAsync(client, $"{number}", ContentOf(number)));
        await s3.Cluster.WaitUntilReadyAsync(node);
        await RunAsync("backup", file, "--endpoints", node.ClientUrl);
        await node.KillAsync();
        node.Wipe();
        await RunAsync(
            "restore", file, "--name", node.Name, "--data-dir", node.DataDirectory,
            "--initial-cluster", s3.Cluster.InitialCluster);
        s3.Start(node);
        await s3.WaitUntilServingAsync();
        client = s3.Client(node);
        for (var number = 0; number < count; number++)
        {
            Assert.Equal(ContentOf(number), await S3Cluster.GetAsync(client, $"{number}"));
        }

        static async Task RunAsync(params string[] arguments)
        {
            var result = await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);
            Assert.True(result.ExitCode == 0, result.Everything);
        }
    }

    [Fact]
    public async Task A_kept_directory_with_packs_opens()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(_url) };
        var archive = Release.PathOf("format-5-packs.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await using var recorded = await StartAsync(static _ => { });
            await PutAsync("bucket", []);
            var count = await PutUntilPackedAsync(
                recorded.Nodes, number => PutAsync($"bucket/{number}", ContentOf(number)));
            await PutAsync("bucket/count", BitConverter.GetBytes(count));
            await recorded.Nodes[0].KillAsync();
            DirectoryArchive.Pack(recorded.TemporaryDirectory, archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        Assert.True(HasPack(cluster.Nodes[0]));
        for (var number = BitConverter.ToInt32(await GetAsync("count")) - 1; number >= 0; number--)
        {
            Assert.Equal(ContentOf(number), await GetAsync($"{number}"));
        }

        Task<byte[]> GetAsync(string key) => http.GetByteArrayAsync(new Uri($"bucket/{key}", UriKind.Relative));

        async Task PutAsync(string path, byte[] bytes)
        {
            using var content = new ByteArrayContent(bytes);
            using var answer = await http.PutAsync(new Uri(path, UriKind.Relative), content);
            answer.EnsureSuccessStatusCode();
        }
    }

    private static byte[] ContentOf(int number) => [.. BitConverter.GetBytes(number), .. new byte[ObjectBytes]];

    private static bool HasPack(NodeUnderTest node) =>
        Directory.EnumerateFiles(Path.Combine(node.DataDirectory, "chunks", "packs"), "*-*").Any();

    /// <returns>The number of objects.</returns>
    private static async Task<int> PutUntilPackedAsync(IReadOnlyList<NodeUnderTest> nodes, Func<int, Task> put)
    {
        var count = 0;
        await TestCluster.WaitAsync("each node has a pack", async () =>
        {
            await Task.WhenAll(Enumerable.Range(count, Together).Select(put));
            count += Together;
            return nodes.All(HasPack);
        });
        return count;
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)), "--listen-s3-urls", _url);
        await cluster.WaitUntilReadyAsync(cluster.Nodes[0]);
        return cluster;
    }
}
