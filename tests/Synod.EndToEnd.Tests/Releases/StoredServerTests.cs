namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The data directories of three servers of a release open, and every store answers as that release did.</summary>
/// <remarks>The members were killed. n3 was killed earlier, so it lacks the last changes of every store.</remarks>
public sealed class StoredServerTests(ITestOutputHelper output)
{
    private const string Answers = "answers.txt";
    private const string Backup = "all.backup";
    private const string BackupAnswers = "backup-answers.txt";
    private const string Restored = "restored";

    private static readonly string[] s_often = ["--snapshot-count", "100"];

    // The addresses of the peers are part of the cluster's identity.
    private static readonly NodePlace[] s_places =
        [.. Enumerable.Range(1, 3).Select(i => new NodePlace("127.0.0.1", $"127.181.8.{i}", []) { PeerPort = 2380 })];

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public async Task Every_store_has_its_content_on_every_member_and_takes_changes(int format)
    {
        using var stores = new AllStores(hasTree: format > 4);
        var archive = await ArchiveAsync(stores, format);
        await using var cluster = await StartAsync(stores, s_places, created =>
        {
            DirectoryArchive.Unpack(archive, created.TemporaryDirectory);
            return Task.CompletedTask;
        });
        var content = new StoredContent(stores, cluster);
        var expected = await File.ReadAllTextAsync(Path.Combine(cluster.TemporaryDirectory, Answers));
        foreach (var answers in await Task.WhenAll(cluster.Nodes.Select(node => content.ReadAsync(node))))
        {
            Assert.Equal(expected, answers);
        }
        await content.AssertContinuesAsync(cluster.Nodes[2]);
    }

    /// <summary>The formats are those of 0.1.0 and 0.2.0. Their logs have the old announcements.</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public async Task A_stopped_cluster_of_an_old_release_starts_with_the_features_of_this_one(int format)
    {
        using var stores = new AllStores(hasTree: true);
        var archive = Release.PathOf($"format-{format}-servers.tar.br");
        await using var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => DirectoryArchive.Unpack(archive, created.TemporaryDirectory)),
            [.. stores.Flags, .. LargeRequestTests.Flags, "--s3-copies", "3"]);
        await stores.WaitUntilServingAsync(cluster.Nodes);
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        var node = cluster.Nodes[2];

        Assert.Equal("OK", await stores.RedisAsync(node, "rename", "text", "renamed"));
        Assert.Contains("is a lock", await stores.RedisAsync(node, "mset", "free", "x", "lock", "x"));
        Assert.Equal("0", await stores.RedisAsync(node, "exists", "free"));
        Assert.Equal("OK", await stores.RedisAsync(node, "select", "1"));
        Assert.Equal("0", await stores.RedisAsync(node, "publish", "channel", "news"));
        (await stores.S3Async(node, "PUT", "plain/public", "text", ("x-amz-acl", "public-read")))
            .EnsureSuccessStatusCode();
        var tree = await stores.KazooAsync(node, "zk.create('/new')");
        Assert.True(tree.ExitCode == 0, tree.Everything);
        await TestCluster.WaitAsync("three copies are turned on", async () =>
            (await RunningCommand.RunAsync(node.Executable, "status", "--endpoints", node.ClientUrl)).Everything
            .Contains("can lose 2 disks now", StringComparison.Ordinal));
        await RunAsync("backup", Path.Combine(cluster.TemporaryDirectory, "new.backup"), "--endpoints", node.ClientUrl);
        // With its key, this command is too long for 0.1.0. Its outcome is unknown if the leader changes meanwhile.
        var large = TestCluster.Put("large", new string('x', 8 << 20));
        using var client = cluster.PatientClient(node);
        await TestCluster.WaitAsync("a long value is stored", async () =>
        {
            var failure = await Record.ExceptionAsync(() => client.PutAsync(large, CancellationToken.None));
            output.WriteLine(failure?.Message ?? "stored");
            return failure is null;
        });
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public async Task The_backup_of_these_servers_is_restored_with_the_same_content(int format)
    {
        using var stores = new AllStores(hasTree: true);
        var archive = await ArchiveAsync(stores, format);
        await using var cluster = await StartAsync(stores, s_places[..1], async created =>
        {
            var node = created.Nodes[0];
            DirectoryArchive.Unpack(archive, created.TemporaryDirectory);
            node.Wipe();
            await RunAsync(
                "restore", Path.Combine(created.TemporaryDirectory, Backup), "--name", node.Name,
                "--data-dir", node.DataDirectory, "--initial-cluster", created.InitialCluster);
        });
        await AssertRestoredAsync(stores, cluster);
    }

    /// <summary>Such a directory still waits for its epoch.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    public async Task A_directory_that_a_release_has_restored_but_not_started_has_the_same_content(int format)
    {
        using var stores = new AllStores(hasTree: true);
        var archive = await ArchiveAsync(stores, format);
        await using var cluster = await StartAsync(stores, s_places[..1], created =>
        {
            DirectoryArchive.Unpack(archive, created.TemporaryDirectory);
            Directory.Delete(created.Nodes[0].DataDirectory, recursive: true);
            Directory.Move(Path.Combine(created.TemporaryDirectory, Restored), created.Nodes[0].DataDirectory);
            return Task.CompletedTask;
        });
        await AssertRestoredAsync(stores, cluster);
    }

    private static async Task AssertRestoredAsync(AllStores stores, TestCluster cluster)
    {
        var content = new StoredContent(stores, cluster);
        Assert.Equal(
            await File.ReadAllTextAsync(Path.Combine(cluster.TemporaryDirectory, BackupAnswers)),
            await content.ReadAsync(cluster.Nodes[0], withHistory: false));
        await content.AssertContinuesAsync(cluster.Nodes[0]);
    }

    private static async Task RunAsync(params string[] arguments)
    {
        var run = await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);
        Assert.True(run.ExitCode == 0, run.Everything);
    }

    private async Task<TestCluster> StartAsync(AllStores stores, NodePlace[] places, Func<TestCluster, Task> prepare)
    {
        var cluster = await TestCluster.StartAsync(output, places, prepare, [.. stores.Flags, .. s_often]);
        await stores.WaitUntilServingAsync(cluster.Nodes);
        return cluster;
    }

    private async Task<string> ArchiveAsync(AllStores stores, int format)
    {
        var archive = Release.PathOf($"format-{format}-servers.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(stores, format, archive);
        }
        return archive;
    }

    private async Task RecordAsync(AllStores stores, int format, string archive)
    {
        // A heap of 256 MiB lets a few large values fill the registers.
        NodePlace[] places =
            [.. s_places.Select(static place => place with { Launcher = ["env", "DOTNET_GCHeapHardLimit=10000000"] })];
        await using var cluster = await StartAsync(stores, places, static _ => Task.CompletedTask);
        var (content, first) = (new StoredContent(stores, cluster), cluster.Nodes[0]);
        await content.WriteAsync(first);
        await cluster.Nodes[2].KillAsync();
        await cluster.PutEventuallyAsync("late", "n3 lacks it", cluster.Nodes[1]);
        await content.WriteMoreAsync(cluster.Nodes[1]);
        await content.RemoveRegisterByMajorityAsync(first);
        await File.WriteAllTextAsync(PathOf(Answers), await content.ReadAsync(first));
        await File.WriteAllTextAsync(PathOf(BackupAnswers), await content.ReadAsync(first, withHistory: false));
        await RunAsync("backup", PathOf(Backup), "--endpoints", first.ClientUrl);
        await Task.WhenAll(cluster.Nodes.Take(2).Select(node => node.KillAsync()));
        await RunAsync(
            "restore", PathOf(Backup), "--name", first.Name, "--data-dir", PathOf(Restored),
            "--initial-cluster", $"{first.Name}={first.PeerUrl}");
        Assert.Equal(format, first.Format);
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);

        string PathOf(string name) => Path.Combine(cluster.TemporaryDirectory, name);
    }
}
