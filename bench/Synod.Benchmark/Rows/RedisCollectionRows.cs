using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using static Synod.Benchmark.Rows.Content;
using RedisRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.RedisClient>;

namespace Synod.Benchmark.Rows;

/// <summary>The rows of Redis's hashes, sets, lists and sorted sets. Each caller has its own collection.</summary>
internal static class RedisCollectionRows
{
    private const int FieldBytes = 16;

    public static IEnumerable<Row> All => [.. OfSize(10), .. OfSize(Many)];

    private static IEnumerable<Row> OfSize(int size)
    {
        var hash = Filled(size, "HSET", static number => [Member(number), Stored(number, FieldBytes)]);
        var set = Filled(size, "SADD", static number => [Member(number)]);
        var list = Filled(size, "RPUSH", static number => [Stored(number, FieldBytes)]);
        var sorted = Filled(size, "ZADD", static number => [number, Member(number)]);
        RedisRow[] rows =
        [
            new("HGET", async (redis, me) =>
            {
                var number = Any(size);
                Expect.Same(Stored(number, FieldBytes), (await redis.Call("HGET", me.Key, Member(number))).Bytes);
            }) { Begin = hash },
            new("HGETALL", (redis, me) => NumberAsync(2 * size, redis.Call("HGETALL", me.Key))) { Begin = hash },
            new("HSET", (redis, me) => NumberAsync(0, redis.Call("HSET", me.Key, Member(Any(size)), Fresh(FieldBytes))))
            { Begin = hash },
            new("SISMEMBER", (redis, me) => NumberAsync(1, redis.Call("SISMEMBER", me.Key, Member(Any(size)))))
            { Begin = set },
            new("SADD and SREM", static async (redis, me) =>
            {
                await NumberAsync(1, redis.Call("SADD", me.Key, me.NewKey));
                await NumberAsync(1, redis.Call("SREM", me.Key, me.NewKey));
            }) { Begin = set },
            new("LRANGE of the last ten", (redis, me) => NumberAsync(10, redis.Call("LRANGE", me.Key, -10, -1)))
            { Begin = list },
            new("LPUSH and RPOP", async (redis, me) =>
            {
                await NumberAsync(size + 1, redis.Call("LPUSH", me.Key, Fresh(FieldBytes)));
                await NumberAsync(FieldBytes, redis.Call("RPOP", me.Key));
            }) { Begin = list },
            new("ZRANK", (redis, me) =>
            {
                var number = Any(size);
                return NumberAsync(number, redis.Call("ZRANK", me.Key, Member(number)));
            }) { Begin = sorted },
            new("ZREVRANGE of the top ten", async (redis, me) =>
            {
                var top = await redis.Call("ZREVRANGE", me.Key, 0, 9, "WITHSCORES");
                Expect.Same(Member(size - 10).Bytes, top[18].Bytes);
            }) { Begin = sorted },
            new("ZRANGEBYSCORE of ten", (redis, me) =>
            {
                var first = Any(size - 9);
                return NumberAsync(10, redis.Call("ZRANGEBYSCORE", me.Key, first, first + 9));
            }) { Begin = sorted },
            new("ZADD", (redis, me) => NumberAsync(0, redis.Call("ZADD", me.Key, Any(int.MaxValue), Member(Any(size)))))
            { Begin = sorted },
        ];
        return rows.Select(row => row with { Name = $"{row.Name}, {size:N0} members" });
    }

    /// <summary>The order of the names differs from that of their numbers.</summary>
    private static Word Member(int number) => $"member:{number * 7919 % Many}";

    private static async Task NumberAsync(long expected, Task<RedisReply> reply) =>
        Expect.Equal(expected, (await reply).Number);

    private static Func<RedisClient, Caller, Task> Filled(int size, string command, Func<int, Word[]> element) =>
        (redis, me) =>
            NumberAsync(size, redis.Call([command, me.Key, .. Enumerable.Range(0, size).SelectMany(element)]));
}
