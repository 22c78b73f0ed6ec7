namespace Synod.EndToEnd.Tests;

/// <summary>Three real processes as sentinels.</summary>
public sealed class RedisSentinelTests(ITestOutputHelper output)
{
    /// <summary>Like Jedis, it asks one sentinel once, and then only listens to the others.</summary>
    private const string Listener = """
        import sys, redis
        first, other = (redis.Redis.from_url("redis://" + address) for address in sys.argv[1:])
        first.sentinel_get_master_addr_by_name("shop")
        events = other.pubsub()
        events.subscribe("+switch-master")
        for event in events.listen():
            if event["type"] == "subscribe":
                print("listening", flush=True)
            elif event["data"].startswith(b"shop "):
                host, port = event["data"].decode().split()[3:]
                redis.Redis(host, port).incr("n")
                print(f"{host}:{port}", flush=True)
        """;

    private readonly int _port = TestPorts.Take();

    [Claim("19")]
    [Fact]
    public async Task A_listener_hears_of_the_next_master_which_stays_when_the_first_returns()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        await using var cluster = await TestCluster.StartAsync(output, 3, FlagsOf(TestCluster.NodeNumber));
        await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
        List<string> sentinels = [AddressOf("1"), AddressOf("2"), AddressOf("3")];
        var first = sentinels.IndexOf(await AgreedMasterAsync(sentinels));
        await using var listener = SampleProgram.Start("-c", Listener, sentinels[first], sentinels[(first + 1) % 3]);
        await listener.WaitForLinesAsync(1);
        await cluster.Nodes[first].KillAsync();
        await listener.WaitForLinesAsync(2);
        // A sentinel that has not yet heard that an older member serves announces a younger one first.
        var next = await AgreedMasterAsync(sentinels.FindAll(sentinel => sentinel != sentinels[first]));
        await TestCluster.WaitAsync("the listener has that master", () => Task.FromResult(listener.Lines[^1] == next));
        cluster.Nodes[first].Start(FlagsOf($"{first + 1}"));
        await cluster.WaitUntilReadyAsync(cluster.Nodes[first]);
        Assert.Equal(next, await AgreedMasterAsync(sentinels));
    }

    private static async Task<string> AgreedMasterAsync(List<string> sentinels)
    {
        string[] answers = [];
        await TestCluster.WaitAsync("all sentinels name one master", async () =>
        {
            var runs = await Task.WhenAll(sentinels.Select(static sentinel => RunningCommand.RunAsync(
                "redis-cli", "-u", $"redis://{sentinel}", "sentinel", "get-master-addr-by-name", "mymaster")));
            answers = [.. runs.Select(static run => run.Output.Trim().Replace('\n', ':')).Distinct()];
            return answers is [{ Length: > 0 }];
        });
        return answers[0];
    }

    private string AddressOf(string number) => $"127.0.0.{number}:{_port}";

    private string[] FlagsOf(string number) => ["--listen-redis-urls", $"redis://{AddressOf(number)}"];
}
