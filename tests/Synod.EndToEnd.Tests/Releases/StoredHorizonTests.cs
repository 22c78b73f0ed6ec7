namespace Synod.EndToEnd.Tests.Releases;

/// <summary>n1 and n2 have removed a deleted Redis key while n3 was down. n3 still has its value.</summary>
public sealed class StoredHorizonTests(ITestOutputHelper output) : IDisposable
{
    // The addresses of the peers are part of the cluster's identity. The memory is hexadecimal: 256 MiB.
    private static readonly NodePlace[] s_places =
    [
        .. Enumerable.Range(1, 3).Select(static i => new NodePlace(
            "127.0.0.1", $"127.181.10.{i}", ["env", "DOTNET_GCHeapHardLimit=10000000"]) { PeerPort = 2380 }),
    ];

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Fact]
    public async Task The_horizons_of_format_6_keep_a_deleted_key_away()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        var archive = Release.PathOf("format-6-horizons.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        Assert.Equal("", await AskAsync("n3", "get", "deleted"));
        Assert.Equal("kept", await AskAsync("n3", "keys", "*"));
    }

    private async Task RecordAsync(string archive)
    {
        await using var cluster = await StartAsync(static _ => { });
        await AskAsync("n3", "set", "deleted", "old");
        await AskAsync("n3", "set", "kept", "old");
        await cluster.Nodes[2].KillAsync();
        await AskAsync("n1", "del", "deleted");
        var filled = 0;
        while (await AskAsync("n1", "setrange", $"filler{filled++}", "1000000", "x") == "1000001")
        {
            // A majority removes keys only if it needs the space.
        }
        await TestCluster.WaitAsync("the key is removed", async () =>
            await cluster.MetricAsync(cluster.Nodes[0], "synod_register_removed_total")
            + await cluster.MetricAsync(cluster.Nodes[1], "synod_register_removed_total") > 0);
        while (filled > 0)
        {
            await AskAsync("n1", "del", $"filler{--filled}");
        }
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].KillAsync();
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)),
            ["--listen-redis-urls", $"unix://{_sockets}/{TestCluster.NodeName}.sock"]);
        await TestCluster.WaitAsync("the registers serve", async () => await AskAsync("n3", "exists", "none") == "0");
        return cluster;
    }

    private async Task<string> AskAsync(string node, params string[] command) =>
        (await RunningCommand.RunAsync("redis-cli", ["-s", $"{_sockets}/{node}.sock", .. command])).Output.Trim();
}
