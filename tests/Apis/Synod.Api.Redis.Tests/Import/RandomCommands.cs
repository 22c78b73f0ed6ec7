using System.Buffers.Binary;
using System.Text;

namespace Synod.Api.Redis.Tests.Import;

/// <summary>Random commands on a few keys. Redis does not record those that fail or change nothing.</summary>
internal sealed class RandomCommands(Random random, bool hasUnsupported)
{
    /// <summary>A time in the future, which <see cref="Age"/> moves to the past.</summary>
    private const long Soon = 3_000_000_000_123;
    private const long Past = 1_000_000_000_123;

    /// <summary>A word in lower case stands for a random value, and <c>|</c> separates alternatives.</summary>
    private static readonly string[] Supported =
    [
        "SET t item", "SET key item NX|XX|GET|KEEPTTL", "SET t n PXAT time", "SET t n EX 100000", "SETNX|GETSET t n",
        "SETEX t 100000 item", "MSET|MSETNX t n t item", "INCR|DECR|GETDEL t", "INCRBY|DECRBY t n", "APPEND t item",
        "INCRBYFLOAT t 0.5", "SETRANGE t count item", "GETEX t PXAT time", "GETEX t PERSIST",
        "HSET|HMSET h item n item item", "HSETNX h item n", "HDEL h item item", "HINCRBY h item n",
        "HINCRBYFLOAT h item 1.5", "SADD s item item item", "SADD s n n", "SREM s item item", "SPOP s", "SPOP s count",
        "SMOVE s s item", "SUNIONSTORE|SINTERSTORE|SDIFFSTORE key s s", "SUNIONSTORE s s",
        "LPUSH|RPUSH l item item item", "LPUSH|RPUSH l item n", "LPUSHX|RPUSHX l item", "LPOP|RPOP l",
        "LPOP|RPOP l count", "LTRIM l n n", "LREM|LSET l n item", "LINSERT l BEFORE|AFTER item item", "RPOPLPUSH l l",
        "LMOVE l l LEFT|RIGHT LEFT|RIGHT", "LMPOP 2 l l LEFT|RIGHT COUNT 2",
        "ZADD z score item score item score item", "ZADD z NX|XX|GT|LT|CH score item score item",
        "ZADD z INCR score item", "ZINCRBY z score item", "ZREM z item item", "ZPOPMIN|ZPOPMAX z",
        "ZPOPMIN|ZPOPMAX z count", "ZMPOP 2 z z MIN|MAX", "ZREMRANGEBYRANK z n n", "ZREMRANGEBYSCORE z limit limit",
        "PEXPIREAT key time", "PEXPIREAT key time", "PEXPIREAT key time NX|XX|GT|LT", "EXPIRE key 100000|-1",
        "PERSIST key", "DEL|UNLINK key", "RENAME|RENAMENX key key", "COPY key key", "COPY key key DB db REPLACE",
        "MOVE key db", "SELECT db", "SWAPDB db db", "EVAL redis.call('INCR',KEYS[1])redis.call('DEL',KEYS[2]) 2 t key",
    ];

    private static readonly string[] Unsupported =
    [
        "ZUNIONSTORE|ZINTERSTORE|ZDIFFSTORE z 2 z s", "ZRANGESTORE key z 0 1", "SETBIT t count 1", "BITOP OR key t t",
        "XADD key * item item", "PFADD key item", "GEOADD z 1 2 item",
    ];

    /// <summary>Makes a file look as if it was written long ago. An RDB file must have no checksum.</summary>
    public static byte[] Age(byte[] file) => Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(file)
        .Replace($"{Soon}", $"{Past}", StringComparison.Ordinal)
        .Replace(BytesOf(Soon), BytesOf(Past), StringComparison.Ordinal));

    /// <summary>Returns commands, and transactions from MULTI to EXEC.</summary>
    public List<string[]> Next(int count) => [.. Enumerable.Range(0, count).SelectMany<int, string[]>(
        _ => random.Next(500) switch
        {
            0 => [[Pick("FLUSHDB", "FLUSHDB", "FLUSHALL")]],
            < 40 => [["MULTI"], Next(), Next(), Next(), Next(), ["EXEC"]],
            _ => [Next()],
        })];

    private static string BytesOf(long time)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, time);
        return Encoding.Latin1.GetString(bytes);
    }

    private string[] Next() =>
        [.. Pick(hasUnsupported && random.Next(15) == 0 ? Unsupported : Supported).Split(' ').Select(Fill)];

    private string Fill(string word) => word switch
    {
        "key" => Fill(Pick("t", "h", "s", "l", "z")),
        "t" or "h" or "s" or "l" or "z" => $"{word}{random.Next(3)}",
        "item" => Pick("a", "b", "c", "d", "7", "", "\r\n\u00ff", new string('x', 70)),
        "n" => $"{random.Next(-4, 5)}",
        "count" => $"{random.Next(4)}",
        "db" => Pick("0", "0", "15"),
        "score" => Pick("0", "1", "2", "-3", "0.1", "1e20", "inf", "-inf"),
        "limit" => Pick("", "(") + Fill("score"),
        "time" => Pick($"{Soon}", $"{Soon}", "4000000000001", "4000000000002", "1"),
        _ => Pick(word.Split('|')),
    };

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
