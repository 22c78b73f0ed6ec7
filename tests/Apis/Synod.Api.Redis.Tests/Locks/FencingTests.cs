using StackExchange.Redis;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Locks;

public sealed class FencingTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Fact]
    public async Task A_holder_whose_time_has_expired_cannot_write()
    {
        await using var client = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{server.Port},connectTimeout=60000");
        var redis = client.GetDatabase();
        var report = new Report();
        var late = await LockAsync(redis, "report", "worker-1", TimeSpan.FromMilliseconds(1));
        long? next = null;
        while (next is null)
        {
            next = await LockAsync(redis, "report", "worker-2", TimeSpan.FromMinutes(1));
        }
        Assert.True(report.TryWrite(next.Value, "new"));
        Assert.False(report.TryWrite(late!.Value, "old"));
        Assert.Equal("new", report.Text);
    }

    // page: locks
    // Returns a fencing token, or null if another owner holds the lock.
    private static async Task<long?> LockAsync(IDatabase redis, string name, string owner, TimeSpan time) =>
        (long?)await redis.ExecuteAsync("LOCK", name, owner, (long)time.TotalMilliseconds);

    // The resource that the lock protects. It must check the token itself: only here is it certain who comes late.
    private sealed class Report
    {
        private long _token;

        public string Text { get; private set; } = "";

        public bool TryWrite(long token, string text)
        {
            if (token < _token)
            {
                return false; // Another owner has had the lock since.
            }
            _token = token;
            Text = text;
            return true;
        }
    }
    // end of page
}
