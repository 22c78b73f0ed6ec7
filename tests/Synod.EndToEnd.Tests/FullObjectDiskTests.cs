using System.Security.Cryptography;
using Synod.EndToEnd.Tests.Disks;
using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests;

/// <summary>RocksDB on a real file system without space.</summary>
public sealed class FullObjectDiskTests(ITestOutputHelper output)
{
    /// <summary>RocksDB writes its first table after at most 32 MiB.</summary>
    private const int Megabytes = 40;

    [Fact]
    [Trait("Category", "Root")]
    public async Task A_database_stops_on_a_full_disk_and_runs_again_when_there_is_space()
    {
        await using var cluster = await TestCluster.StartAsync(output, 3);
        var (full, other, port) = (cluster.Nodes[0], cluster.Nodes[1], TestPorts.Take(3));
        await using var disk = await SmallDisk.MountAsync(full, "groups/objects-1/state");
        foreach (var (i, node) in cluster.Nodes.Index())
        {
            Assert.Equal(0, await node.TerminateAsync());
            node.Start("--listen-zeo-urls", $"zeo://127.0.0.1:{port + i}");
        }
        await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        var options = new ObjectStoreOptions { Timeout = TestCluster.Patience };
        await using var writer = ObjectStore.Connect<Root>($"127.0.0.1:{port + 1}", options: options);
        var written = 0;

        await disk.FillAsync();
        while (written < Megabytes)
        {
            await WriteAsync(writer, RandomNumberGenerator.GetHexString(1 << 20));
        }
        await TestCluster.WaitAsync("the database stops", async () =>
        {
            await WriteAsync(writer, ""); // RocksDB reports a failed flush at the next write.
            return await StoppedAsync() == 1 && full.HasLine("objects-1 is closed", "No space left on device");
        });
        await cluster.PutEventuallyAsync("keys", "are still served", full);

        disk.Free();
        await full.WaitForLineAsync("objects-1 runs again");
        await other.KillAsync(); // Now a commit needs the repaired member.
        await using var repaired = ObjectStore.Connect<Root>($"127.0.0.1:{port}", options: options);
        await WriteAsync(repaired, "");
        await TestCluster.WaitAsync("no group is stopped", async () => await StoppedAsync() == 0);
        Assert.False(full.HasLine("for good"));

        Task<double> StoppedAsync() => cluster.MetricAsync(full, "synod_groups_stopped");

        async Task WriteAsync(ObjectStore<Root> store, string text) => Assert.Equal(
            ++written,
            await store.WriteAsync(root =>
            {
                root.Text = text;
                return Task.FromResult(++root.Writes);
            }));
    }

    private sealed class Root
    {
        public int Writes { get; set; }

        public string Text { get; set; } = "";
    }
}
