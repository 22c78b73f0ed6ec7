using System.Text;
using Synod.Api.Redis.Import;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Import;

/// <summary>A real redis-server writes the files.</summary>
[Trait("Category", "System")]
public sealed class DumpTests(RedisUnderTest synod, RealRedis redis)
    : IClassFixture<RedisUnderTest>, IClassFixture<RealRedis>
{
    private static readonly string Many =
        string.Join(' ', Enumerable.Range(0, 3000).Select(static i => $"{(i * 7919) - 5000} m{i}"));

    private static readonly string[] Keys =
        ["text", "number", "hash", "large-hash", "list", "set", "numbers", "zset", "large-zset", "new", "kept"];

    [Fact]
    public void Snapshots_and_append_only_files_give_the_keys_of_Redis()
    {
        using var theirs = new RespClient(redis.Port);
        Run(theirs, "FLUSHALL|CONFIG SET appendonly yes|SELECT 3|XADD stream * a 1");
        Run(theirs, "XGROUP CREATE stream g 0|XREADGROUP GROUP g c STREAMS stream >");
        while (theirs.Ask("INFO persistence") is var info
            && (info.Contains("aof_rewrite_in_progress:1", StringComparison.Ordinal)
            || info.Contains("aof_rewrite_scheduled:1", StringComparison.Ordinal)))
        {
            Thread.Yield();
        }
        Run(theirs, $"SET text {new string('a', 5000)}b EXAT 4000000000|SET number -70000|HSET large-hash {Many}");
        Run(theirs, $"HSET hash a 1 b -4000 c 9999999999 d {new string('x', 60)}|SADD set a b 1|SADD numbers 1 -70000");
        Run(theirs, $"RPUSH list {Many} {new string('y', 20000)}|ZADD zset 1.5 a -inf b|ZADD large-zset {Many}");
        Run(theirs, "PEXPIREAT zset 4000000000000|SET old 1|RENAME old new|RPOPLPUSH list list");
        Run(theirs, "LMOVE list list LEFT RIGHT|SET kept 1 EX 1000|PERSIST kept|MULTI|INCR number|SMOVE set numbers 1");
        Run(theirs, "EXEC|SET gone 1|DEL gone none|SETRANGE huge 1100000 x|SAVE");
        foreach (var path in new[] { "dump.rdb", "appendonlydir" }.Select(
            name => Path.Combine(redis.DataDirectory, name)))
        {
            Assert.True(RedisDump.IsDump(path));
            var dump = RedisDump.Read(path);
            Assert.Equal(
                ["database 3, key \"huge\"", "database 3, key \"stream\""],
                dump.Omissions(DateTimeOffset.UtcNow).Select(static line => line.Split(':')[0])
                    .Order(StringComparer.Ordinal));
            using var ours = new RespClient(synod.Port);
            Run(ours, "FLUSHALL|SELECT 3");
            foreach (var command in dump.Keys(DateTimeOffset.UtcNow).Where(static key => key.Database == 3)
                .SelectMany(DumpedCommands.Of))
            {
                ours.Ask([.. command.Select(Encoding.Latin1.GetString)]);
            }
            Assert.Equal($"{Keys.Length}", ours.Ask("DBSIZE"));
            Assert.All(Keys, key => Assert.Equal(Describe(theirs, key), Describe(ours, key)));
            Assert.Equal(Keys.Length - 2, dump.Keys(DateTimeOffset.MaxValue).Count());
        }
    }

    [Fact]
    public void A_snapshot_that_is_cut_or_changed_at_any_byte_is_refused()
    {
        using var theirs = new RespClient(redis.Port);
        Run(theirs,
            $"FLUSHALL|SET a {new string('a', 99)}|HSET h a 1|RPUSH l a 300|SADD s 1|ZADD z 1 a|XADD x 1 a 1|SAVE");
        var whole = File.ReadAllBytes(Path.Combine(redis.DataDirectory, "dump.rdb"));
        var path = Path.Combine(redis.DataDirectory, "damaged.rdb");
        for (var place = "REDIS0".Length; place < whole.Length; place++)
        {
            foreach (var bytes in new byte[][] { whole[..place],
                [.. whole[..place], (byte)(whole[place] ^ 0x81), .. whole[(place + 1)..]] })
            {
                File.WriteAllBytes(path, bytes);
                Assert.Throws<InvalidDataException>(() => RedisDump.Read(path));
            }
        }
    }

    [Theory]
    [InlineData("*2\r\n$4\r\nECHO\r\n$1\r\nx\r\n", false)]
    [InlineData("# typed\nDEL a\nINCR b\n", false)]
    [InlineData("#TS:1\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", true)]
    [InlineData("REDIS0010", true)]
    [InlineData("", true)]
    public void Exports_and_typed_commands_are_no_dumps_despite_their_name(string content, bool isDump)
    {
        var path = Path.Combine(redis.DataDirectory, "backup.aof");
        File.WriteAllText(path, content);
        Assert.Equal(isDump, RedisDump.IsDump(path));
    }

    private static void Run(RespClient client, string commands) =>
        Assert.All(commands.Split('|'), command => Assert.NotEqual('-', client.Ask(command)[0]));

    private static string Describe(RespClient client, string key) =>
        client.Ask("TTL", key).Length + client.Ask("TYPE", key) switch
        {
            "+string" => client.Ask("GET", key),
            "+list" => client.Ask($"LRANGE {key} 0 -1"),
            "+zset" => client.Ask($"ZRANGE {key} 0 -1 WITHSCORES"),
            var type => string.Join(
                ' ', client.Ask(type == "+set" ? "SMEMBERS" : "HGETALL", key).Trim('[', ']').Split(", ")
                    .Order(StringComparer.Ordinal)),
        };
}
