using System.Net;
using Synod.EndToEnd.Tests.Overload;

namespace Synod.Server.Tests.Usage;

[Trait("Category", "Slow")]
public sealed class SpaceTests : UsageTest
{
    private const int OnlyCreate = 4;

    [Fact]
    public async Task Each_store_shows_its_largest_parts_and_a_user_gets_only_its_own()
    {
        await StartWithDataAsync();

        Assert.Contains("ACL protects", await RunAsync(0, "usage", "--json"), StringComparison.Ordinal);
        Assert.Equal(["zookeeper /shop/a 17 0 1", "zookeeper /shop/ 6 0 1"], await PartsAsync("--zookeeper=/shop"));

        await AddUserAsync("shop", "--prefix=shop/", "--prefix=cart:", "--bucket=photos/ann/", "--zookeeper=/shop");
        await AddUserAsync("nobody");
        await RequireLoginsAsync();
        var all = await PartsAsync(); // A value of Redis has one more byte for its type.
        Assert.Matches(@"^zodb 1 \d{4} 0 1$", all[2]);
        Assert.Equal(
            [
                "buckets photos/ 50700 0 3", "buckets photos-2/ 9 0 1", "zookeeper /secret 507 0 1",
                "zookeeper /shop/ 147 0 4", "keys shop/ 60 16 3", "keys /secret/ 29 0 1", "keys shop 5 0 1",
                "redis secret 12 0 1", "redis cart: 10 0 1", "redis/3 cart: 8 0 1",
            ],
            all.Where(static part => !part.StartsWith("zodb", StringComparison.Ordinal)));
        Assert.Equal(["keys shop/orders/ 52 16 2", "keys shop/x 8 0 1"], await PartsAsync("--prefix=shop/"));
        Assert.Equal(["redis cart:1 10 0 1", "redis/3 cart:2 8 0 1"], await PartsAsync("--prefix=cart:"));
        Assert.Equal(
            ["buckets photos/bob/ 50000 0 1", "buckets photos/ann/ 700 0 2"], await PartsAsync("--bucket=photos"));
        Assert.Equal("", Error);
        Assert.Equal(
            """
            STORE  SIZE  HISTORY  COUNT  PART
            keys   60 B  16 B     3      (all)
                   52 B  16 B     2      shop/orders/
                   8 B   -        1      (1 more)
            For the next level, run: synod usage --prefix=shop/orders/

            """.ReplaceLineEndings("\n"),
            await RunAsync(0, "usage", "--prefix=shop/", "--top=1"));

        User = "shop";
        Assert.Equal(
            [
                "buckets photos/ 700 0 2", "keys shop/ 60 16 3", "zookeeper /shop/ 23 0 2", "redis cart: 10 0 1",
                "redis/3 cart: 8 0 1",
            ],
            await PartsAsync());
        foreach (var foreign in new[] { "--prefix=/secret/", "--bucket=photos/bob/", "--zookeeper=/secret" })
        {
            Assert.Equal("No data was found that this user may read.\n", await RunAsync(0, "usage", foreign));
            Assert.Equal("", Error);
        }

        var guessed = await RunAsync(0, "usage", "--zookeeper=/shop/hidden/b") + Error;
        Assert.Equal(guessed, await RunAsync(0, "usage", "--zookeeper=/shop/hidden/none") + Error);

        User = "nobody";
        Assert.Empty(await PartsAsync());

        User = null;
        await RunAsync(1, "usage");
        Assert.Contains("pass --user", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_walk_of_many_slices_counts_each_entry_once()
    {
        var (redis, tree) = (new RedisPort(TestPorts.Take()), new ZooKeeperPort(TestPorts.Take()));
        await StartAsync(
            "n1", $"--listen-redis-urls=redis://127.0.0.1:{redis.Number}",
            $"--listen-zookeeper-urls=zookeeper://127.0.0.1:{tree.Number}");
        foreach (var hundred in Enumerable.Range(1000, 2500).Chunk(100))
        {
            var puts = hundred.Select(static n => new { request_put = new { key = Bytes($"k:{n}") } });
            await CallAsync("kv/txn", new { success = puts });
            await SendAsync(redis, Redis($"MSET {string.Join(' ', hundred.Select(n => $"r:{n} v"))}"));
        }
        await SendAsync(tree, ZooKeeperPort.CreateEphemerals(1000, 2500));

        Assert.Equal(["redis r: 20000 0 2500", "keys k: 15000 0 2500"], (await PartsAsync("--top=1"))[..2]);
        Assert.Matches(@"zookeeper +12.2 KiB +- +2500 +\(all\)", await RunAsync(0, "usage", "--zookeeper=/"));
    }

    [Fact]
    public async Task The_finding_of_a_full_store_names_the_largest_parts_that_the_user_may_see()
    {
        await StartAsync("n1", "--quota-backend-bytes=4194304");
        await RunAsync(0, "put", "shop/1", "v");
        for (var number = 0; number < 7; number++)
        {
            await CallAsync("kv/put", new { key = Bytes($"logs/{number}"), value = new byte[512 << 10] });
        }
        await AddUserAsync("shop", "--prefix=shop/");
        await RequireLoginsAsync();
        await UntilAsync(async () => (await RunAsync(1, "check")).Contains("quota ", StringComparison.Ordinal));

        Assert.Contains(
            "; the largest parts are in keys logs/ (3.5 MiB), shop/ (7 B).", await RunAsync(1, "check"),
            StringComparison.Ordinal);
        User = "shop";
        var own = await RunAsync(1, "check", "--json");
        Assert.Contains("this user's largest parts are in keys shop/ (7 B)", own, StringComparison.Ordinal);
        Assert.DoesNotContain("logs/", own, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wrong_questions_and_those_of_other_sites_are_refused()
    {
        await StartAsync("n1");
        string[] wrong =
        [
            "space?top=0", "space?top=1001", "space?top=x", "space?store=none", "load?seconds=901", "load?seconds=-1",
            $"space?prefix={new string('p', 1025)}",
        ];
        foreach (var query in wrong)
        {
            Assert.Equal(HttpStatusCode.BadRequest, (await Http.GetAsync($"{Endpoint}/usage/{query}")).StatusCode);
        }
        using var foreign = new HttpRequestMessage(HttpMethod.Get, $"{Endpoint}/usage/space");
        foreign.Headers.Add("Sec-Fetch-Site", "cross-site");
        Assert.Equal(HttpStatusCode.Forbidden, (await Http.SendAsync(foreign)).StatusCode);

        await RunAsync(2, "usage", "--prefix=a", "--bucket=b");
        await RunAsync(2, "usage", "--zookeeper=shop");
    }

    private static Step Redis(string command) => new(Bytes($"{command}\r\n"), "+OK");

    private async Task StartWithDataAsync()
    {
        var (redis, tree) = (new RedisPort(TestPorts.Take()), new ZooKeeperPort(TestPorts.Take()));
        var (zeo, s3) = (new ZeoPort(TestPorts.Take()), $"http://127.0.0.1:{TestPorts.Take()}");
        await StartAsync(
            "n1", $"--listen-redis-urls=redis://127.0.0.1:{redis.Number}", $"--listen-s3-urls={s3}",
            $"--listen-zookeeper-urls=zookeeper://127.0.0.1:{tree.Number}",
            $"--listen-zeo-urls=zeo://127.0.0.1:{zeo.Number}");
        (string, string)[] keys =
        [
            ("shop/orders/1", "old"), ("shop/orders/1", "fresh"), ("shop/orders/2", "other"), ("shop/x", "xx"),
            ("shop", "v"), ("/secret/a", new string('s', 20)),
        ];
        foreach (var (key, value) in keys)
        {
            await RunAsync(0, "put", key, value);
        }
        await SendAsync(
            redis, Redis("SET cart:1 abc"), Redis("SET secret 12345"), Redis("SELECT 3"), Redis("SET cart:2 a"));
        (string, int)[] objects =
        [
            ("photos", 0), ("photos-2", 0), ("photos/ann/1", 300), ("photos/ann/2", 400), ("photos/bob/1", 50_000),
            ("photos-2/ann/1", 9),
        ];
        foreach (var (path, bytes) in objects)
        {
            using var content = new ByteArrayContent(new byte[bytes]);
            (await Http.PutAsync($"{s3}/{path}", content)).EnsureSuccessStatusCode();
        }
        await SendAsync(
            tree, ZooKeeperPort.Create("/shop", 1), ZooKeeperPort.Create("/shop/a", 10),
            ZooKeeperPort.Create("/shop/hidden", 50, OnlyCreate), ZooKeeperPort.Create("/shop/hidden/b", 48),
            ZooKeeperPort.Create("/secret", 500));
        await SendAsync(zeo, zeo.Write(1, 2000));
    }
}
