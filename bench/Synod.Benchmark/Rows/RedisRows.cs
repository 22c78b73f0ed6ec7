using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Rows.Content;
using RedisRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.RedisClient>;

namespace Synod.Benchmark.Rows;

/// <summary>The rows of Redis's commands on strings and keys.</summary>
internal static class RedisRows
{
    private const string Release =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end";
    private const string Transfer = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])";

    public static RedisRow Set { get; } =
        new("SET", static (redis, _) => OkAsync(redis.Call("SET", $"set:{Any()}", Fresh())));

    public static RedisRow SetLarge { get; } =
        new("SET of 100 kB", static (redis, me) => OkAsync(redis.Call("SET", me.Key, Fresh(Large))));

    public static RedisRow Get { get; } = new("GET", static (redis, _) => GetAsync(redis, Any())) { Data = FillAsync };

    public static RedisRow Count { get; } =
        new("INCR of one key", static async (redis, _) => Expect.That((await redis.Call("INCR", "hot")).Number > 0));

    public static RedisRow Lock { get; } = new("lock by SET NX, and release by a script", static async (redis, me) =>
    {
        await OkAsync(redis.Call("SET", me.Key, me.Done, "NX", "PX", 60_000));
        Expect.Equal(1, (await redis.Call("EVAL", Release, 1, me.Key, me.Done)).Number);
    });

    // The rows over all keys come first, while there are only those of FillAsync.
    public static Suite Suite { get; } = new("redis", SynodServers.ForRedis, [Peer.Redis],
    [
        Scan("SCAN, in keys"),
        Scan("SCAN with COUNT 1000, in keys", "COUNT", 1000),
        new RedisRow("KEYS, 100 among 10,000", static async (redis, _) =>
            Expect.Equal(100, (await redis.Call("KEYS", "get:00*")).Number))
        { Data = FillAsync, Callers = 3 },
        new RedisRow("DBSIZE", static async (redis, _) => Expect.Equal(Many, (await redis.Call("DBSIZE")).Number))
        { Data = FillAsync },
        Get,
        Get with { Name = "GET, one client", Callers = 1, Connections = 3 },
        Get with { Name = "GET, 50 clients", Callers = 50 },
        Get with { Name = "MGET of 2", Operation = static (redis, _) => GetAllAsync(redis, 2) },
        Get with { Name = "MGET of 100", Operation = static (redis, _) => GetAllAsync(redis, 100) },
        Get with
        {
            Name = "pipeline of 100 GET",
            Operation = static (redis, _) => Task.WhenAll(Some(100).Select(number => GetAsync(redis, number))),
        },
        Set,
        Set with { Name = "SET, one client", Callers = 1, Connections = 3 },
        Set with { Name = "SET, 50 clients", Callers = 50 },
        new RedisRow("SET with a time to live", static (redis, _) =>
            OkAsync(redis.Call("SET", $"ttl:{Any()}", Fresh(), "EX", 3600))),
        new RedisRow("MSET of 2", static (redis, me) => SetAllAsync(redis, me, 2)),
        new RedisRow("MSET of 100", static (redis, me) => SetAllAsync(redis, me, 100)),
        new RedisRow("pipeline of 100 SET", static (redis, me) =>
            Task.WhenAll(
                Enumerable.Range(0, 100).Select(key => OkAsync(redis.Call("SET", $"{me.Key}:{key}", Fresh()))))),
        new RedisRow("SET and DEL", static async (redis, me) =>
        {
            await OkAsync(redis.Call("SET", me.NewKey, Fresh()));
            Expect.Equal(1, (await redis.Call("DEL", me.NewKey)).Number);
        }),
        new RedisRow("INCR", static async (redis, me) =>
            Expect.Equal(me.Done + 1, (await redis.Call("INCR", me.Key)).Number)),
        Count,
        Lock,
        new RedisRow("script on two keys", static async (redis, me) =>
            Expect.Equal(me.Done + 1, (await redis.Call("EVAL", Transfer, 2, $"{me.Key}:a", $"{me.Key}:b")).Number)),
        new RedisRow("MULTI on two keys", static (redis, me) => TransferAsync(redis, $"{me.Key}:a", $"{me.Key}:b")),
        new RedisRow("MULTI on two of ten hot keys", static (redis, _) =>
            TransferAsync(redis, $"from:{Any(5)}", $"to:{Any(5)}")),
        new RedisRow("WATCH, GET and MULTI", static async (redis, me) =>
        {
            await Task.WhenAll(redis.Call("WATCH", me.Key), redis.Call("GET", me.Key));
            var replies =
                await Task.WhenAll(redis.Call("MULTI"), redis.Call("SET", me.Key, Fresh()), redis.Call("EXEC"));
            Expect.That(replies[^1] is { Items: [{ IsOk: true }] });
        }),
        new RedisRow("PUBLISH to a subscriber", PublishAsync) { Begin = SubscribeAsync },
        .. RedisCollectionRows.All,
        SetLarge,
        new RedisRow("GET of 100 kB", static async (redis, me) =>
            Expect.Same(Stored(me.Number, Large), (await redis.Call("GET", me.Key)).Bytes))
        { Begin = static (redis, me) => redis.Call("SET", me.Key, Stored(me.Number, Large)) },
    ]);

    private static async Task OkAsync(Task<RedisReply> reply) => Expect.That((await reply).IsOk);

    private static Task FillAsync(RedisClient redis) =>
        Content.FillAsync(Many, number => redis.Call("SET", KeyOf(number), Stored(number)));

    private static Word KeyOf(int number) => $"get:{number:D4}";

    /// <summary>Different numbers of stored keys, which are no neighbours.</summary>
    private static int[] Some(int count)
    {
        var first = Any();
        return [.. Enumerable.Range(0, count).Select(place => (first + (place * 97)) % Many)];
    }

    private static async Task GetAsync(RedisClient redis, int number) =>
        Expect.Same(Stored(number), (await redis.Call("GET", KeyOf(number))).Bytes);

    private static async Task GetAllAsync(RedisClient redis, int count)
    {
        var numbers = Some(count);
        var values = await redis.Call(["MGET", .. numbers.Select(KeyOf)]);
        for (var place = 0; place < count; place++)
        {
            Expect.Same(Stored(numbers[place]), values[place].Bytes);
        }
    }

    private static Task SetAllAsync(RedisClient redis, Caller me, int count) => OkAsync(redis.Call(
        ["MSET", .. Enumerable.Range(0, count).SelectMany(key => new Word[] { $"{me.Key}:{key}", Fresh() })]));

    private static async Task TransferAsync(RedisClient redis, string from, string to)
    {
        var replies = await Task.WhenAll(
            redis.Call("MULTI"), redis.Call("DECR", from), redis.Call("INCR", to), redis.Call("EXEC"));
        Expect.That(replies[^1] is { Items: [{ Number: < 0 }, { Number: > 0 }] });
    }

    /// <summary>Each operation reads one page. A whole pass must have all keys.</summary>
    private static RedisRow Scan(string name, params Word[] options) => new(name, async (redis, me) =>
    {
        var page = await redis.Call(["SCAN", (Word?)me.State ?? "0", .. options]);
        me.State = new Word(page[0].Bytes);
        me.Weight = page[1].Items.Length;
        me.Version += me.Weight;
        if (page[0].Bytes.Span is [(byte)'0'])
        {
            Expect.Equal(Many, me.Version);
            me.Version = 0;
        }
    })
    { Data = FillAsync };

    private static async Task SubscribeAsync(RedisClient redis, Caller me)
    {
        var subscriber = redis.ConnectToNextNode();
        await subscriber.Call("SUBSCRIBE", me.Key);
        me.State = subscriber;
    }

    private static async Task PublishAsync(RedisClient redis, Caller me)
    {
        var message = Fresh();
        await redis.Call("PUBLISH", me.Key, message);
        Expect.Same(message, (await ((RedisClient)me.State!).ReadAsync())[2].Bytes);
    }
}
