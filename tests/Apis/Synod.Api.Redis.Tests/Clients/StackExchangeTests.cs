using Medallion.Threading.Redis;
using StackExchange.Redis;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Clients;

/// <summary>The .NET client that most programs use, and locks on top of it.</summary>
public sealed class StackExchangeTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Claim("17")]
    [Theory]
    [InlineData("resp2")]
    [InlineData("resp3")]
    public async Task StackExchange_Redis_works(string protocol)
    {
        await using var client = await ConnectAsync($",protocol={protocol}");
        var database = client.GetDatabase();
        var key = "stack:" + protocol;
        Assert.True(await database.StringSetAsync(key, "a", TimeSpan.FromMinutes(5)));
        Assert.False(await database.StringSetAsync(key, "b", when: When.NotExists));
        Assert.Equal("a", await database.StringGetAsync(key));
        Assert.InRange(
            (await database.KeyTimeToLiveAsync(key))!.Value, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5));
        Assert.Equal(5, await database.StringIncrementAsync(key + ":n", 5));
        var sums = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => database.StringIncrementAsync(key + ":n")));
        Assert.Equal(Enumerable.Range(6, 100).Select(n => (long)n), sums.Order());
        Assert.Equal(
            2, (await database.StringGetAsync(new RedisKey[] { key, key + ":n", "none" })).Count(
                value => value.HasValue));
        Assert.Equal(2, client.GetServer(client.GetEndPoints()[0]).Keys(pattern: key + "*").Count());
        Assert.True(await database.KeyDeleteAsync(key));
    }

    [Claim("17")]
    [Fact]
    public async Task Transactions_with_a_condition_work()
    {
        await using var client = await ConnectAsync();
        var database = client.GetDatabase();
        foreach (var expected in new[] { true, false })
        {
            var transaction = database.CreateTransaction();
            transaction.AddCondition(Condition.KeyNotExists("once"));
            _ = transaction.StringSetAsync("once", "x");
            Assert.Equal(expected, await transaction.ExecuteAsync());
        }
    }

    [Claim("24")]
    [Fact]
    public async Task Locks_of_DistributedLock_exclude_each_other()
    {
        await using var client = await ConnectAsync();
        var first = new RedisDistributedLock("medallion", client.GetDatabase());
        await using (var held = await first.AcquireAsync())
        {
            Assert.Null(await first.TryAcquireAsync());
        }
        await using var again = await first.TryAcquireAsync();
        Assert.NotNull(again);
    }

    [Claim("24")]
    [Fact]
    public async Task Locks_of_StackExchange_can_be_extended_and_released_by_their_owner_only()
    {
        await using var client = await ConnectAsync();
        var database = client.GetDatabase();
        var time = TimeSpan.FromMinutes(1);
        Assert.True(await database.LockTakeAsync("taken", "me", time));
        Assert.False(await database.LockTakeAsync("taken", "you", time));
        Assert.False(await database.LockExtendAsync("taken", "you", time));
        Assert.True(await database.LockExtendAsync("taken", "me", time));
        Assert.False(await database.LockReleaseAsync("taken", "you"));
        Assert.True(await database.LockReleaseAsync("taken", "me"));
    }

    private async Task<ConnectionMultiplexer> ConnectAsync(string options = "") =>
        await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{server.Port},connectTimeout=60000,syncTimeout=60000{options}");
}
