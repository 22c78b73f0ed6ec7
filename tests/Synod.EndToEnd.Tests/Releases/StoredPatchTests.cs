namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The journal of one node has patches of a hash, with a time to live and a transaction among them.</summary>
public sealed class StoredPatchTests(ITestOutputHelper output) : IDisposable
{
    // The address of the peer is part of the cluster's identity.
    private static readonly NodePlace[] s_places = [new("127.0.0.1", "127.181.70.1", []) { PeerPort = 2380 }];

    private static readonly string s_long = string.Join(',', Enumerable.Range(0, 1000));

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Fact]
    public async Task The_patches_of_format_7_give_their_values()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        var archive = Release.PathOf("format-7-patches.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive);
        }

        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));

        Assert.Equal($"long\n{s_long}\nsecond\n2\nthird\n3", await AskAsync("hgetall", "hash"));
        Assert.Equal("1", await AskAsync("persist", "hash"));
    }

    private async Task RecordAsync(string archive)
    {
        await using var cluster = await StartAsync(static _ => { });
        await AskAsync("hset", "hash", "first", "1", "long", s_long);
        await AskAsync("hset", "hash", "second", "old");
        await cluster.Nodes[0].WaitForLastFormatAsync();
        await AskAsync("hset", "hash", "second", "2");
        await AskAsync("expire", "hash", "1000000");
        await AskAsync(
            "eval", "redis.call('incr', KEYS[1]) redis.call('hset', KEYS[2], 'third', 3)", "2", "count", "hash");
        await AskAsync("hdel", "hash", "first");
        await cluster.Nodes[0].KillAsync();
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)),
            ["--listen-redis-urls", $"unix://{_sockets}/redis.sock"]);
        await TestCluster.WaitAsync("the registers serve", async () => await AskAsync("exists", "none") == "0");
        return cluster;
    }

    private async Task<string> AskAsync(params string[] command) =>
        (await RunningCommand.RunAsync("redis-cli", ["-s", $"{_sockets}/redis.sock", .. command])).Output.Trim();
}
