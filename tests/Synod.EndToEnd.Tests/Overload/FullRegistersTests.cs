using System.Text;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Real processes whose registers reach their limit.</summary>
public sealed class FullRegistersTests(ITestOutputHelper output)
{
    private const string Limit = "synod_register_memory_limit_bytes";
    private const long SmallBytes = 256 << 20;

    private readonly RedisPort _redis = new(TestPorts.Take());

    private string[] Flags => ["--listen-redis-urls", $"redis://127.0.0.1:{_redis.Number}"];

    [Claim("22")]
    [Fact]
    public async Task A_small_member_that_gets_the_registers_later_limits_all_and_only_growth_is_refused()
    {
        await using var cluster =
            await TestCluster.StartAsync(output, [NodePlace.Here, With(SmallBytes)], static _ => Task.CompletedTask);
        var (large, small) = (cluster.Nodes[0], cluster.Nodes[1]);
        await small.WaitForLineAsync(
            $"quota={SmallBytes / 10 * 3} ", $"answers={SmallBytes / 8} ", $"watches={SmallBytes / 16} ");
        await large.KillAsync();
        large.Start(Flags);
        await cluster.WaitUntilServingAsync(large);
        await small.WaitForLineAsync("memory shares", "registers.data=");
        await TestCluster.WaitAsync(
            "the limit is known", async () => await cluster.MetricAsync(large, Limit) < SmallBytes / 2);
        var shares = (await cluster.GetTextAsync(small, "/metrics")).Split('\n')
            .Where(static line => line.StartsWith("synod_memory_share_bytes", StringComparison.Ordinal));
        Assert.InRange(shares.Sum(static line => double.Parse(line.Split(' ')[^1], null)), SmallBytes / 2, SmallBytes);
        await TestCluster.WaitAsync(
            "a lock is taken", async () => await RunAsync(":", "LOCK", 0, "me", "600000") is null);

        Assert.StartsWith("-OOM ", await FillAsync(), StringComparison.Ordinal);
        await large.WaitForLineAsync("WARN", "has reached its memory limit", "store=registers");
        Assert.Null(await RunAsync(":", "EXTEND", 0, "me", "600000"));
        Assert.Null(await RunAsync(":1", "EXPIRE", 1, "600"));
        // Commands of one pipeline on one key share a change. Only the one that needs memory may fail.
        byte[] pipeline = [.. Command("STRLEN", 2), .. Command("APPEND", 2, "x"), .. Command("STRLEN", 2)];
        Assert.Null(await RunAsync(new Step(pipeline, "not executed\r\n:100000\r\n")));
        Assert.Null(await RunAsync(":1", "UNLOCK", 0, "me"));
        Assert.Null(await RunAsync(":", "LOCK", 0, "next", "600000"));
        Assert.Null(await RunAsync(":1", "DEL", 3));
        Assert.Null(await RunAsync(_redis.Write(3, 100_000)));
        Assert.DoesNotContain("OutOfMemory", small.Log, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_directory_with_more_than_the_limit_opens_and_takes_deletions()
    {
        // The low quota of the keys leaves more for the registers.
        await using var cluster = await TestCluster.StartAsync(
            output, [With(SmallBytes)], static _ => Task.CompletedTask, [.. Flags, "--quota-backend-bytes", "1000000"]);
        var node = cluster.Nodes[0];
        await TestCluster.WaitAsync("Redis is served", async () => await RunAsync(":0", "DEL", 0) is null);
        Assert.StartsWith("-OOM ", await FillAsync(), StringComparison.Ordinal);
        await node.KillAsync();
        node.Start(Flags);
        await cluster.WaitUntilServingAsync(node);

        await TestCluster.WaitAsync("Redis is served", async () => await RunAsync(_redis.Read(1)) is null);
        var used = await cluster.MetricAsync(node, "synod_register_memory_bytes");
        Assert.True(used > 2 * await cluster.MetricAsync(node, Limit));
        Assert.Null(await RunAsync(":1", "DEL", 1));
        Assert.StartsWith("-OOM ", await RunAsync(_redis.Write(1, 10)), StringComparison.Ordinal);
    }

    private static NodePlace With(long heapBytes) =>
        NodePlace.Here with { Launcher = ["env", $"DOTNET_GCHeapHardLimit={heapBytes:x}"] };

    private static byte[] Command(string name, int key, params string[] more) =>
        RedisPort.Command(name, key, [.. more.Select(Encoding.UTF8.GetBytes)]);

    /// <summary>Returns the first error of writes that would fill the whole heap.</summary>
    private async Task<string?> FillAsync()
    {
        string? error = null;
        for (var key = 1; key <= 2_700 && error is null; key++)
        {
            error = await RunAsync(_redis.Write(key, 100_000));
        }
        return error;
    }

    private Task<string?> RunAsync(string success, string name, int key, params string[] more) =>
        RunAsync(new Step(Command(name, key, more), success));

    private async Task<string?> RunAsync(params Step[] steps)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        return await PortClient.RunAsync(_redis, steps, patience.Token);
    }
}
