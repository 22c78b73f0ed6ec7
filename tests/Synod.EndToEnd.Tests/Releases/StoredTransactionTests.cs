namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The data directory of a node that was killed during transactions opens, and their keys agree.</summary>
public sealed class StoredTransactionTests(ITestOutputHelper output) : IDisposable
{
    private const string Script = "for _, key in ipairs(KEYS) do redis.call('incr', key) end";

    // The address of the peer is part of the cluster's identity.
    private static readonly NodePlace[] s_places = [new("127.0.0.1", "127.181.9.1", []) { PeerPort = 2380 }];

    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-redis-").FullName;

    private string Socket => $"{_sockets}/redis.sock";

    public void Dispose() => Directory.Delete(_sockets, recursive: true);

    [Fact]
    public async Task Intents_and_commit_records_of_format_5_are_recovered()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        var archive = Release.PathOf("format-5-transactions.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await using var recorded = await StartAsync(static _ => { });
            var load = Task.WhenAll(
                Enumerable.Range(0, 4).Select(_ => AskAsync("-r", "9999", "eval", Script, "3", "a", "b", "c")));
            await TestCluster.WaitAsync("transactions commit", async () => (await AskAsync("get", "a"))[0].Length > 2);
            await recorded.Nodes[0].KillAsync();
            await load;
            DirectoryArchive.Pack(recorded.TemporaryDirectory, archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        await AskAsync("eval", Script, "3", "a", "b", "c");
        Assert.Matches("^[0-9]{3,}$", Assert.Single((await AskAsync("mget", "a", "b", "c")).Distinct()));
        using var http = new HttpClient();
        Assert.Matches("synod_register_recoveries_total [1-9]",
            await http.GetStringAsync(cluster.Nodes[0].ClientUrl + "/metrics"));
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)),
            ["--listen-redis-urls", $"unix://{Socket}"]);
        await TestCluster.WaitAsync("the registers serve", async () => await AskAsync("exists", "none") is ["0"]);
        return cluster;
    }

    private async Task<string[]> AskAsync(params string[] command) =>
        (await RunningCommand.RunAsync("redis-cli", ["-s", Socket, .. command])).Output.TrimEnd('\n').Split('\n');
}
