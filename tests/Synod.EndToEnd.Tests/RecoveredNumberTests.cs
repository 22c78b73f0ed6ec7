using System.Text.Json.Nodes;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests;

/// <summary>
/// A recovered member has writes that it does not know to be chosen. The lost members may have shown the same numbers
/// for other writes.
/// </summary>
public sealed class RecoveredNumberTests(ITestOutputHelper output)
{
    private const long Skipped = 1_000_000_000;

    [Fact]
    public async Task Uncertain_writes_of_every_store_stay_under_new_numbers()
    {
        using var stores = new AllStores(hasTree: true);
        await using var cluster = await TestCluster.StartAsync(output, 1, stores.Flags);
        var node = cluster.Nodes[0];
        await stores.WaitUntilServingAsync(cluster.Nodes);
        await cluster.PutEventuallyAsync("certain", "x");
        var certain = await RevisionOfAsync("certain");
        await stores.RedisAsync(node, "set", "text", "x", "ex", "3600");
        var token = await NumberAsync("lock", "lock", "owner", "3600000");
        var version = await VersionAsync();

        // An idle log records after 1.25 s that its last write is chosen. So the node must freeze before that.
        var session = (await KazooAsync($$"""
            import os, signal, time, urllib.request
            opener, began = urllib.request.build_opener(urllib.request.ProxyHandler({})), -1
            while time.monotonic() - began > 1:
                os.kill({{node.ProcessId}}, signal.SIGCONT)
                zk.delete("/lock", recursive=True)
                began = time.monotonic()
                zxid = zk.create("/lock", include_data=True)[1].czxid
                opener.open("{{node.ClientUrl}}/v3/kv/put", b'{"key": "{{Convert.ToBase64String("uncertain"u8)}}"}')
                os.kill({{node.ProcessId}}, signal.SIGSTOP)
            print(zxid, zk.client_id[0], zk.client_id[1].hex())
            """)).Split(' ');
        await node.KillAsync();

        // After a power failure, only the next record of a journal tells that the last write was chosen.
        Array.ForEach(Directory.GetFiles(node.DataDirectory, "chosen", SearchOption.AllDirectories), File.Delete);
        var recovery = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "recover", "--from-node", node.DataDirectory, "--peer-url", node.PeerUrl,
            "--yes");
        Assert.True(recovery.ExitCode == 0, recovery.Everything);
        node.Start(stores.FlagsOf(node));
        await cluster.WaitUntilReadyAsync(node);

        Assert.Equal(certain, await RevisionOfAsync("certain"));
        Assert.InRange(await RevisionOfAsync("uncertain"), certain + Skipped, long.MaxValue);
        await cluster.PutEventuallyAsync("later", "x"); // The numbers of a later restore must exceed this one.
        var microseconds = (DateTime.UtcNow - new DateTime(2025, 1, 1)).Ticks / TimeSpan.TicksPerMicrosecond;
        Assert.InRange(await RevisionOfAsync("later"), certain + Skipped, microseconds);
        Assert.InRange(await VersionAsync(), version + Skipped, long.MaxValue);
        Assert.InRange(await NumberAsync("ttl", "text"), 3000, 3600);
        var moved = await NumberAsync("extend", "lock", "owner", "3600000");
        Assert.InRange(moved, token + Skipped, long.MaxValue);
        Assert.Equal(1, await NumberAsync("unlock", "lock", "owner"));
        Assert.InRange(await NumberAsync("lock", "lock", "next", "1000"), moved + 1, long.MaxValue);
        Assert.Equal("True False", await KazooAsync($"""
            old = KazooClient("%s:%d" % zk.hosts[0], client_id=({session[1]}, bytes.fromhex("{session[2]}")))
            old.last_zxid = {session[0]}
            old.start(120)
            has_moved = {session[0]} + {Skipped} < zk.exists("/lock").czxid < {microseconds}
            print(has_moved, old.client_id[0] == {session[1]})
            """));

        async Task<long> NumberAsync(params string[] command) =>
            long.Parse(await stores.RedisAsync(node, command), null);

        async Task<long> VersionAsync() =>
            long.Parse((await stores.RedisAsync(node, "getver", "text")).Split('\n').Single(line => line != "x"), null);

        async Task<long> RevisionOfAsync(string key) => (long)JsonNode.Parse(
            (await RunningCommand.EtcdctlAsync(node.ClientUrl, "get", key, "-w", "json")).Output)!
            ["kvs"]![0]!["mod_revision"]!;

        async Task<string> KazooAsync(string statements)
        {
            var run = await stores.KazooAsync(node, statements);
            Assert.True(run.ExitCode == 0, run.Everything);
            return run.Output.Trim();
        }
    }
}
