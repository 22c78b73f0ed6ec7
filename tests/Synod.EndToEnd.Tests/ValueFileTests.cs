using Synod.Client.Etcd;
using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

/// <summary>Real processes whose values exceed the memory of their store.</summary>
public sealed class ValueFileTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_member_fetches_its_damaged_values_from_the_files_of_another()
    {
        await using var cluster = await StartAsync(3);
        var rotten = cluster.Nodes[2];
        await FiledValues.WriteAsync(cluster, rotten);
        await FiledValues.WriteAsync(cluster, rotten);
        await FiledValues.WriteAsync(cluster, rotten); // The journal no longer begins with the first write.
        await rotten.KillAsync();
        Array.ForEach(FiledValues.FilesOf(rotten), file => new NodeFiles(rotten).Flip(Path.GetFileName(file), 100));
        rotten.Start(FiledValues.Flags);
        await cluster.WaitUntilServingAsync(rotten);

        await TestCluster.WaitAsync("all values are read", async () =>
            await Record.ExceptionAsync(() => FiledValues.AssertReadAsync(cluster, rotten)) is not EtcdException);

        await FiledValues.AssertReadAsync(cluster, rotten);
        await rotten.WaitForLineAsync("no damaged value is left");
        await cluster.WaitUntilReadyAsync(rotten);
        Assert.Empty(Directory.GetDirectories(rotten.DataDirectory, "damaged-*"));
    }

    [Fact]
    public async Task Backup_snapshot_and_recovery_keep_the_values_in_files()
    {
        await using var cluster = await StartAsync(1);
        var (node, file) = (cluster.Nodes[0], Path.Combine(cluster.TemporaryDirectory, "saved"));
        await FiledValues.WriteAsync(cluster, node);
        string[] member =
            ["--name", node.Name, "--data-dir", node.DataDirectory, "--initial-cluster", cluster.InitialCluster];

        await RunAsync("backup", $"{file}.backup", "--endpoints", node.ClientUrl);
        await ReplaceAsync(wipes: true, ["restore", $"{file}.backup", .. member]);
        await RunAsync("snapshot", "save", $"{file}.db", "--endpoints", node.ClientUrl);
        await ReplaceAsync(wipes: true, ["snapshot", "restore", $"{file}.db", .. member]);
        await ReplaceAsync(
            wipes: false, "recover", "--from-node", node.DataDirectory, "--peer-url", node.PeerUrl, "--yes");

        await FiledValues.AssertReadAsync(cluster, node);

        async Task ReplaceAsync(bool wipes, params string[] command)
        {
            await node.KillAsync();
            if (wipes)
            {
                node.Wipe();
            }

            await RunAsync(command);
            Assert.InRange(node.Format, 5, 9);
            var files = new NodeFiles(node);
            Assert.InRange(files.EndOf(files.Snapshots[^1]), 0, 10_000_000);
            node.Start(FiledValues.Flags);
            await cluster.WaitUntilReadyAsync(node);
        }
    }

    /// <summary>Alerts and the embedded cache compare the size with it.</summary>
    [Fact]
    public async Task The_reported_quota_is_that_of_the_memory_while_no_value_is_in_a_file()
    {
        const long Quota = (128L << 20) / 10 * 3;
        await using var cluster = await StartAsync(1);
        using var client = cluster.PatientClient(cluster.Nodes[0]);

        Assert.Equal(Quota, (await client.StatusAsync(new(cluster.Nodes[0].ClientUrl), default)).DbSizeQuota);
        Assert.Equal(Quota, await cluster.MetricAsync(cluster.Nodes[0], "etcd_server_quota_backend_bytes"));
    }

    /// <summary>The archive has files of values, snapshots that name them, and later values in the journal.</summary>
    [Fact]
    public async Task A_directory_of_format_5_opens()
    {
        const int Count = 250;
        var archive = Release.PathOf("format-5-values.tar.br");
        NodePlace[] place = [FiledValues.Small(new NodePlace("127.0.0.1", "127.181.9.1", []) { PeerPort = 2380 })];
        if (Release.IsRecording && !File.Exists(archive))
        {
            await using var first =
                await TestCluster.StartAsync(output, place, _ => Task.CompletedTask, FiledValues.Flags);
            await FiledValues.WriteAsync(first, first.Nodes[0], Count);
            await FiledValues.WriteAsync(first, first.Nodes[0], Count);
            await first.Nodes[0].KillAsync();
            DirectoryArchive.Pack(first.TemporaryDirectory, archive);
        }

        await using var cluster = await TestCluster.StartAsync(
            output, place, created => Task.Run(() => DirectoryArchive.Unpack(archive, created.TemporaryDirectory)));

        await FiledValues.AssertReadAsync(cluster, cluster.Nodes[0], Count);
        await cluster.Nodes[0].WaitForLineAsync("state restored from a snapshot");
        Assert.False(cluster.Nodes[0].HasLine("damaged"));
    }

    private static async Task RunAsync(params string[] arguments)
    {
        var launcher = FiledValues.Small(NodePlace.Here).Launcher;
        var result = await RunningCommand.RunAsync(
            launcher[0], [.. launcher.Skip(1), await SynodExecutable.PathAsync(), .. arguments]);
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    private Task<TestCluster> StartAsync(int count) => TestCluster.StartAsync(
        output, [.. Enumerable.Repeat(FiledValues.Small(NodePlace.Here), count)], static _ => Task.CompletedTask,
        FiledValues.Flags);
}
