using Synod.EndToEnd.Tests.Overload;

namespace Synod.Server.Tests.Usage;

[Trait("Category", "Slow")]
public sealed class DeletionAuditTests : UsageTest
{
    [Fact]
    public async Task Each_deletion_of_a_range_gets_one_line_and_that_of_a_key_gets_none()
    {
        var redis = new RedisPort(TestPorts.Take());
        await StartAsync("n1", $"--listen-redis-urls=redis://127.0.0.1:{redis.Number}");
        foreach (var key in new[] { "a", "b", "one", "shop/1", "shop/2" })
        {
            await RunAsync(0, "put", key, "value");
        }

        await RunAsync(0, "del", "one");
        await CallAsync("kv/txn", new
        {
            compare = new[] { new { key = Bytes("a"), target = "VERSION", version = 7 } },
            success = new[] { Deletion("a", "b") },
            failure = new object[]
            {
                new { request_range = new { key = Bytes("a") } },
                new { request_txn = new { success = new[] { Deletion("b", "c") } } },
            },
        });
        await SendAsync(redis, [.. redis.Write(1, 1), new(Bytes("FLUSHALL\r\n"), "+OK")]);
        await AddUserAsync("shop", "--prefix=shop/");
        await RequireLoginsAsync();
        User = "shop";
        await RunAsync(1, "del", "--prefix", "a");
        await RunAsync(0, "del", "--prefix", "shop/");

        await UntilAsync(() => Task.FromResult(Log.CountOf("deleted:2") > 0));
        Assert.Equal(
            [
                "user=- address=127.0.0.1 api=etcd action=DeleteRange "
                + "object=key:b,end:c,deleted:1,revision:8 result=done",
                "user=- address=127.0.0.1 api=redis action=FLUSHALL object=deleted:1 result=done",
                "user=shop address=127.0.0.1 api=etcd action=DeleteRange object=key:a,end:b result=denied",
                "user=shop address=127.0.0.1 api=etcd action=DeleteRange "
                + "object=key:shop/,end:shop0,deleted:2,revision:9 result=done",
            ],
            from line in Log.Lines
            where line.Contains("action=DeleteRange", StringComparison.Ordinal)
                || line.Contains("action=FLUSH", StringComparison.Ordinal)
            select line.Split(' ', 3)[2]);

        static object Deletion(string key, string end) =>
            new { request_delete_range = new { key = Bytes(key), range_end = Bytes(end) } };
    }
}
