using Synod.Api.Redis.Tests.Servers;
using Synod.EndToEnd.Tests.Disks;

namespace Synod.EndToEnd.Tests;

public sealed class RedisFullDiskTests(ITestOutputHelper output)
{
    private const int WritesMax = 500;

    [Claim("21")]
    [Fact]
    [Trait("Category", "Root")]
    public async Task A_full_disk_refuses_Redis_writes_and_takes_reads_deletions_and_unlocks()
    {
        var port = TestPorts.Take();
        await using var cluster = await TestCluster.StartAsync(output, 0);
        var node = await cluster.NewNodeAsync("n1");
        await using var disk = await SmallDisk.MountAsync(node, "registers");
        node.Start("--listen-redis-urls", $"redis://127.0.0.1:{port}");
        await cluster.WaitUntilReadyAsync(node);
        using var client = new RespClient(port);
        Assert.Equal("+OK", client.Ask("MSET a 1 b 2 c 3"));
        Assert.Matches("^[0-9]+$", client.Ask("LOCK report me 600000"));

        await disk.FillAsync();
        string[] values = [new('x', 1_000_000), new('y', 1_000_000)]; // An unchanged value would take no space.
        Assert.Contains(
            Enumerable.Range(0, WritesMax).Select(i => client.Ask("SET", "filler", values[i % 2])),
            static answer => answer.StartsWith("-MISCONF ", StringComparison.Ordinal));

        Assert.Equal("\"1\"", client.Ask("GET a"));
        Assert.Equal("1", client.Ask("DEL a"));
        Assert.Equal("1", client.Ask("UNLINK b"));
        Assert.Equal("1", client.Ask("UNLOCK report me"));
        Assert.Equal("[nil, nil, \"3\"]", client.Ask("MGET a b c"));
        Assert.StartsWith("-MISCONF ", client.Ask("SET a 1"), StringComparison.Ordinal);
    }
}
