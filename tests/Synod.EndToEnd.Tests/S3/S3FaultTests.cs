using Amazon.S3;
using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests.S3;

/// <summary>The object store with killed processes, damaged and full disks, and new members.</summary>
public sealed class S3FaultTests(ITestOutputHelper output)
{
    /// <summary>Two chunks.</summary>
    private const int ObjectBytes = (2 << 20) + 1000;

    private static readonly byte[] Content = S3Cluster.Content(0, ObjectBytes);

    [Fact]
    public async Task A_chunk_whose_sync_fails_is_not_acknowledged()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1);
        var client = s3.Client(s3.Nodes[0]);
        await using (await TracedSyncs.FailChunksAsync(s3.Nodes[0]))
        {
            Assert.False(await S3Cluster.SucceedsAsync(S3Cluster.PutAsync(client, "key", Content[..10_000])));
        }
        await s3.Nodes[0].WaitForLineAsync("fsync: ");
        Assert.Null(await S3Cluster.GetAsync(client, "key"));
    }

    [Fact]
    public async Task Killed_nodes_lose_no_acknowledged_object_and_no_space()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3);
        var clients = s3.Nodes.Select(s3.Client).ToArray();
        var writers = Enumerable.Range(0, 3).Select(number => new Writer(number, clients)).ToList();
        using var stop = new CancellationTokenSource(3 * TestCluster.Patience);
        var running = Task.WhenAll(writers.Select(writer => writer.RunAsync(stop.Token)));
        try
        {
            foreach (var victims in s3.Nodes.Chunk(1).Append([.. s3.Nodes]))
            {
                await ProgressAsync();
                await Task.WhenAll(victims.Select(node => node.KillAsync()));
                await (victims.Length == 1 ? ProgressAsync() : stop.CancelAsync());
                Array.ForEach(victims, node => s3.Start(node));
                await s3.WaitUntilServingAsync();
            }
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
        await Task.WhenAll(writers.Select(writer => writer.JudgeAsync()));
        await Task.WhenAll(
            writers.SelectMany(w => w.Keys).Select(key => clients[0].DeleteObjectAsync(S3Cluster.Bucket, key)));
        await WaitForChunksAsync(s3, 0);

        Task ProgressAsync()
        {
            var wanted = writers.Sum(writer => writer.Acknowledged) + 8;
            return TestCluster.WaitAsync(
                "writes go on", () => Task.FromResult(writers.Sum(w => w.Acknowledged) >= wanted));
        }
    }

    [Fact]
    public async Task Chunks_are_repaired_after_damage_and_reach_a_wiped_member()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3);
        var node = s3.Nodes[2];
        await S3Cluster.PutAsync(s3.Client(node), "kept", Content);
        await WaitForChunksAsync(s3, 2);
        var files = S3Cluster.ChunksOf(node);
        var intact = await File.ReadAllBytesAsync(files[0]);
        await File.WriteAllBytesAsync(files[0] + ".new", [(byte)~intact[0], .. intact[1..]]);
        File.Move(files[0] + ".new", files[0], overwrite: true);
        File.Delete(files[1]);
        await TestCluster.WaitAsync("both files are repaired", async () =>
            File.Exists(files[1]) && (await File.ReadAllBytesAsync(files[0])).SequenceEqual(intact));
        await node.KillAsync();
        node.Wipe();
        s3.Start(node);
        await s3.WaitUntilServingAsync();
        await WaitForChunksAsync(s3, 2);
        Assert.Equal(Content, await S3Cluster.GetAsync(s3.Client(node), "kept"));
    }

    [Fact]
    [Trait("Category", "Root")]
    public async Task A_full_disk_refuses_uploads_and_keeps_the_only_other_member_from_leaving()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1);
        var (old, added) = (s3.Nodes[0], await s3.Cluster.NewNodeAsync("n2"));
        await S3Cluster.PutAsync(s3.Client(old), "a/kept", Content);
        var chunks = Directory.CreateDirectory(Path.Combine(added.DataDirectory, "chunks")).FullName;
        Assert.Equal(
            "", (await RunningCommand.RunAsync("mount", "-t", "tmpfs", "-osize=1m", "tmpfs", chunks)).Everything);
        try
        {
            await RunningCommand.EtcdctlAsync(old.ClientUrl, "member", "add", "n2", $"--peer-urls={added.PeerUrl}");
            s3.Start(added, "--initial-cluster-state", "existing");
            await added.WaitForLineAsync("bucket/a/kept lacks 2 chunks");
            var refusal = await Assert.ThrowsAnyAsync<AmazonS3Exception>(
                () => S3Cluster.PutAsync(s3.Client(old), "a/kept", S3Cluster.Content(1, ObjectBytes)));
            Assert.Equal("InsufficientStorage", refusal.ErrorCode);
            Assert.Equal(Content, await S3Cluster.GetAsync(s3.Client(added), "a/kept"));
            var members = await RunningCommand.EtcdctlAsync(old.ClientUrl, "member", "list");
            var id = members.Output.Split('\n').Single(line => line.Contains(" n1,")).Split(',')[0];
            Assert.False(await RemoveAsync(id));
            Assert.False(added.HasLine("has all chunks"));
            await RunningCommand.RunAsync("mount", "-oremount,size=1g", chunks);
            await added.WaitForLineAsync("has all chunks");
            await TestCluster.WaitAsync("n1 can be removed", async () => await RemoveAsync(id) || !old.IsRunning);
            await old.ExitAsync();
            Assert.Equal(Content, await S3Cluster.GetAsync(s3.Client(added), "a/kept"));
        }
        finally
        {
            await RunningCommand.RunAsync("umount", "--lazy", chunks);
        }

        async Task<bool> RemoveAsync(string id) => (await RunningCommand.EtcdctlAsync(
            added.ClientUrl, "member", "remove", id, "--command-timeout=2s")).ExitCode == 0;
    }

    private static Task WaitForChunksAsync(S3Cluster s3, int count) => TestCluster.WaitAsync(
        $"every node has {count} chunks", () => Task.FromResult(s3.Nodes.Select(S3Cluster.ChunksOf).All(files =>
            files.Length == count && !files.Any(file => file.EndsWith("unfinished", StringComparison.Ordinal)))));

    /// <summary>
    /// Puts, overwrites and deletes its keys, and moves on to new ones. Contents repeat, so chunks are shared.
    /// </summary>
    private sealed class Writer(int number, AmazonS3Client[] clients)
    {
        private const int Deleted = 0;

        private readonly Dictionary<string, HashSet<int>> _possible = [];

        public int Acknowledged { get; private set; }

        public IEnumerable<string> Keys => _possible.Keys;

        public async Task RunAsync(CancellationToken stop)
        {
            var random = new Random(number);
            while (!stop.IsCancellationRequested)
            {
                var (key, client) = ($"{number}/{Acknowledged / 4}", clients[random.Next(clients.Length)]);
                var seed = Math.Max(Deleted, random.Next(-10, 40));
                _possible.TryAdd(key, [Deleted]);
                _possible[key].Add(seed);
                if (await S3Cluster.SucceedsAsync(seed == Deleted
                    ? client.DeleteObjectAsync(S3Cluster.Bucket, key, CancellationToken.None)
                    : S3Cluster.PutAsync(client, key, S3Cluster.Content(seed, ObjectBytes))))
                {
                    (_possible[key], Acknowledged) = ([seed], Acknowledged + 1);
                }
            }
        }

        public async Task JudgeAsync()
        {
            foreach (var (key, seeds) in _possible)
            {
                foreach (var content in await Task.WhenAll(clients.Select(client => S3Cluster.GetAsync(client, key))))
                {
                    Assert.Contains(
                        seeds, s => content?.SequenceEqual(S3Cluster.Content(s, ObjectBytes)) ?? s == Deleted);
                }
            }
        }
    }
}
