using StackExchange.Redis;
using Synod.EndToEnd.Tests.Releases;
using Synod.Objects.Client;

namespace Synod.EndToEnd.Tests;

/// <summary>Clients that know three addresses continue after the death of the node that they use.</summary>
public sealed class FailoverTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>It does what <c>redis-sentinel.js</c> does.</summary>
    private const string PythonClient = """
        import sys, time, redis
        addresses = [(host, int(port)) for host, port in (address.split(":") for address in sys.argv[1:])]
        master = redis.Sentinel(addresses, socket_timeout=6).master_for("mymaster")
        master.incr("visits")
        print("%s:%d" % master.connection_pool.master_address, flush=True)
        while True:
            try:
                if master.exists("killed"):
                    break
            except (redis.ConnectionError, redis.TimeoutError) as error:
                print(error, file=sys.stderr)
            time.sleep(0.02)
        master.incr("visits")
        """;

    private readonly AllStores _stores = new();

    public void Dispose() => _stores.Dispose();

    [Claim("18")]
    [Fact]
    public async Task StackExchange_Redis_fails_over_with_three_addresses()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectionMultiplexer.ConnectAsync(
            string.Join(',', cluster.Nodes.Select(_stores.RedisAddressOf)) + ",connectTimeout=60000");
        var database = client.GetDatabase();
        await WriteAsync("before");

        var used = $"{await database.IdentifyEndpointAsync("key", CommandFlags.DemandMaster)}";
        await cluster.Nodes.Single(node => _stores.RedisAddressOf(node) == used).KillAsync();
        await WriteAsync("after");
        Assert.Equal("after", await _stores.RedisAsync(cluster.Nodes.First(node => node.IsRunning), "get", "key"));

        Task WriteAsync(string value) => TestCluster.WaitAsync($"the client writes {value}", async () =>
        {
            try
            {
                return await database.StringSetAsync("key", value);
            }
            catch (Exception e) when (e is RedisConnectionException or RedisTimeoutException)
            {
                output.WriteLine(e.Message);
                return false;
            }
        });
    }

    [Claim("19")]
    [Fact]
    public async Task Python_redis_and_ioredis_fail_over_in_Sentinel_mode()
    {
        RunningCommand.Need("node", "nodejs");
        await using var cluster = await StartAsync();
        var sentinels = cluster.Nodes.Select(_stores.RedisAddressOf).ToList();
        await using var python = SampleProgram.StartOther("/usr/bin/python3", ["-c", PythonClient, .. sentinels]);
        await using var ioredis = SampleProgram.StartOther(
            "node", [$"{SynodExecutable.Root}/tests/clients/npm/redis-sentinel.js", .. sentinels]);
        await Task.WhenAll(python.WaitForLinesAsync(1), ioredis.WaitForLinesAsync(1));
        Assert.Equal(python.Lines[0], ioredis.Lines[0]);

        await cluster.Nodes[sentinels.IndexOf(python.Lines[0])].KillAsync();
        var survivor = cluster.Nodes.First(node => node.IsRunning);
        await TestCluster.WaitAsync(
            "the key is written", async () => await _stores.RedisAsync(survivor, "set", "killed", "1") == "OK");
        await Task.WhenAll(python.EndAsync(), ioredis.EndAsync());
        Assert.Equal("4", await _stores.RedisAsync(survivor, "get", "visits"));
    }

    [Claim("34")]
    [Fact]
    public async Task A_ZEO_client_commits_while_each_of_its_servers_is_dead_in_turn()
    {
        await using var cluster = await StartAsync();
        await using var database = ObjectStore.Connect<Notes>(
            string.Join(',', cluster.Nodes.Select(_stores.ZeoAddressOf)),
            options: new ObjectStoreOptions { Timeout = TestCluster.Patience });
        await AddAsync("first");
        foreach (var node in cluster.Nodes)
        {
            await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
            await node.KillAsync();
            await AddAsync(node.Name);
            node.Start(_stores.FlagsOf(node));
        }
        Assert.Equal(
            "first n1 n2 n3", await database.ReadAsync(static notes => Task.FromResult(string.Join(' ', notes.Lines))));

        Task AddAsync(string line) => database.WriteAsync(notes =>
        {
            notes.Lines.Add(line);
            return Task.FromResult(true);
        });
    }

    private async Task<TestCluster> StartAsync()
    {
        RunningCommand.Need("redis-cli", "redis-tools");
        var cluster = await TestCluster.StartAsync(output, 3, _stores.Flags);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(cluster.WaitUntilReadyAsync));
            await TestCluster.WaitAsync("all sentinels name one master", async () =>
            {
                var masters = await Task.WhenAll(cluster.Nodes.Select(
                    node => _stores.RedisAsync(node, "sentinel", "get-master-addr-by-name", "mymaster")));
                return masters.Distinct().ToList() is [{ Length: > 0 }];
            });
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }
}
