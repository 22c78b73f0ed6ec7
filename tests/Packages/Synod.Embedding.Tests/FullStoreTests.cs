using Microsoft.Extensions.Logging;
using Synod.Caching;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Applications that write more than their store can hold.</summary>
public sealed class FullStoreTests
{
    private const int QuotaBytes = 4 << 20;
    private static readonly byte[] Value = new byte[QuotaBytes / 100];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Caches_evict_their_oldest_entries_and_leave_room_for_locks()
    {
        await using var cluster = await StartAsync();
        (await cluster.Client.Keys.PutAsync("other", "kept")).EnsureDone();
        ClusterCache[] caches = [new(cluster.Client, "cache/"), new(cluster.Client, "cache/")];
        for (var i = 0; i < 250; i++)
        {
            await caches[i % 2].SetAsync($"{i}", Value, new() { SlidingExpiration = TimeSpan.FromDays(1) });
        }
        await using var held = await cluster.Client.Locks.AcquireAsync("job");
        Assert.Null(await caches[0].GetAsync("0"));
        Assert.NotNull(await caches[0].GetAsync("249"));
        Assert.NotNull(await cluster.Client.Keys.GetAsync("other"));
        Assert.InRange((await cluster.Client.Keys.ListAsync(KeyRange.Prefix("cache/"))).Entries.Count, 50, 95);
    }

    [Fact]
    public async Task The_number_of_cache_entries_is_limited()
    {
        await using var cluster = await StartAsync();
        var cache = new ClusterCache(cluster.Client, "cache/", entriesMax: 2);
        for (var i = 0; i < 5; i++)
        {
            await cache.SetAsync($"{i}", Value, new());
        }
        var kept = await cluster.Client.Keys.ListAsync(KeyRange.All.WithLocks());
        Assert.Equal(["cache/3", "cache/4"], kept.Entries.Select(entry => entry.Key));
    }

    [Fact]
    public async Task A_cache_evicts_no_lock_below_its_prefix()
    {
        await using var cluster = await StartAsync();
        await using var below = await cluster.Client.Locks.AcquireAsync("cache/refresh");
        await using var other = await cluster.Client.Locks.AcquireAsync("job");
        var cache = new ClusterCache(cluster.Client, "cache/", entriesMax: 2);
        for (var i = 0; i < 5; i++)
        {
            await cache.SetAsync($"{i}", Value, new() { SlidingExpiration = TimeSpan.FromDays(1) });
        }
        Assert.Null(await cluster.Nodes[0].Locks.TryAcquireAsync("job"));
        Assert.Null(await cluster.Nodes[0].Locks.TryAcquireAsync("cache/refresh"));
        Assert.Null(await cache.GetAsync("0"));
    }

    [Fact]
    public async Task Error_and_log_of_a_full_store_use_the_terms_of_the_application()
    {
        using var logged = new LoggedExceptions();
        using var loggers = new LoggerFactory([logged]);
        await using var cluster = await StartAsync(loggers);
        SynodException? last = null;
        await Waiting.UntilAsync(async () =>
            (last = await Failing.FailureOfAsync(cluster.Client.Keys.PutAsync($"{Guid.NewGuid()}", Value)))
            is { IsOutcomeUnknown: false });
        Assert.StartsWith("the store or its disk is full", last!.Message, StringComparison.Ordinal);
        await logged.WaitForAsync("with a larger StoreBytesMax ");
    }

    private static Task<SynodTestCluster> StartAsync(ILoggerFactory? loggers = null) =>
        SynodTestCluster.StartAsync(1, static options => options.StoreBytesMax = QuotaBytes, loggers);
}
