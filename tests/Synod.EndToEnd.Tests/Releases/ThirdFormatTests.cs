namespace Synod.EndToEnd.Tests.Releases;

/// <summary>The data directories of three killed servers of e884c282, which has no users and no S3.</summary>
public sealed class ThirdFormatTests(ITestOutputHelper output) : IDisposable
{
    private const string Days = "8640000";

    // The addresses of the peers are part of the cluster's identity.
    private static readonly NodePlace[] s_places =
        [.. Enumerable.Range(1, 3).Select(i => new NodePlace("127.0.0.1", $"127.181.12.{i}", []) { PeerPort = 2380 })];

    private readonly AllStores _stores = new();

    public void Dispose() => _stores.Dispose();

    [Fact]
    public async Task Keys_with_history_leases_registers_and_objects_stay()
    {
        var archive = Release.PathOf("format-3-servers.tar.br");
        if (Release.IsRecording && !File.Exists(archive))
        {
            await RecordAsync(archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        foreach (var node in cluster.Nodes)
        {
            await cluster.WaitUntilReadyAsync(node);
            Assert.Equal("key\n119", await EtcdctlAsync(node, "get key"));
            Assert.Equal("key\n8", await EtcdctlAsync(node, "get key --rev 10"));
            var lease = (await EtcdctlAsync(node, "lease list")).Split('\n')[1];
            Assert.Contains("[leased]", await EtcdctlAsync(node, $"lease timetolive {lease} --keys"));
            Assert.Equal("one", await _stores.RedisAsync(node, "get", "text"));
            Assert.Equal("", await _stores.RedisAsync(node, "lock", "lock", "next", Days));
        }
        Assert.Equal("1", await _stores.RedisAsync(cluster.Nodes[2], "unlock", "lock", "owner"));
        Assert.Equal("first second", await AddNoteAsync(cluster.Nodes[2], "second"));
    }

    private static async Task<string> EtcdctlAsync(NodeUnderTest node, string words)
    {
        var result = await RunningCommand.EtcdctlAsync(node.ClientUrl, $"{words} --command-timeout 60s".Split(' '));
        Assert.True(result.ExitCode == 0, $"{words}: {result.Everything}");
        return result.Output.Trim();
    }

    private Task<TestCluster> StartAsync(Action<string> prepare) => TestCluster.StartAsync(
        output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)),
        [.. _stores.Flags[..2], .. _stores.Flags[4..], "--snapshot-count", "100"]);

    private async Task<string> AddNoteAsync(NodeUnderTest node, string note)
    {
        await using var database = _stores.Zodb(node, TestCluster.Patience);
        return await database.WriteAsync(notes =>
        {
            notes.Lines.Add(note);
            return Task.FromResult(string.Join(' ', notes.Lines));
        });
    }

    private async Task RecordAsync(string archive)
    {
        await using var cluster = await StartAsync(static _ => { });
        var node = cluster.Nodes[0];
        for (var i = 0; i < 120; i++)
        {
            await EtcdctlAsync(node, $"put key {i}");
        }
        var lease = (await EtcdctlAsync(node, $"lease grant {Days}")).Split(' ')[1];
        await EtcdctlAsync(node, $"put leased yes --lease {lease}");
        Assert.Equal("OK", await _stores.RedisAsync(node, "set", "text", "one"));
        await _stores.RedisAsync(node, "lock", "lock", "owner", Days + "000");
        await AddNoteAsync(node, "first");
        await Task.WhenAll(cluster.Nodes.Select(static each => each.KillAsync()));
        DirectoryArchive.Pack(cluster.TemporaryDirectory, archive);
    }
}
