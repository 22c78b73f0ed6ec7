using System.Text;
using Synod.Api.Redis.Import;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Import;

/// <summary>Small files with known results. Each character of a text is one byte.</summary>
public sealed class DumpFileTests : IDisposable
{
    private const string Snapshot = "REDIS0009\u00fe\0\0\u0001a\u0001b\u00ff\0\0\0\0\0\0\0\0";
    private const string Incremental = "appendonly.aof.1.incr.aof";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-dumps-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("SADD s a|SUNIONSTORE o s|PEXPIREAT o 1000|SUNIONSTORE o s", "SADD o a|SADD s a")]
    [InlineData("SET a 1|PEXPIREAT a 0|INCR a|PERSIST a", "SET a 2")]
    [InlineData("SET a 1|SET a 2 NX|SETNX a 3|MSETNX b 1 a 4|SET c 5|RENAMENX c a", "SET a 1|SET c 5")]
    [InlineData("HSET h a 1 b 2|HDEL h a|HINCRBYFLOAT h c 1.5|HSET h a 3", "HSET h b 2 c 1.5 a 3")]
    [InlineData("SET k v|SET k w IFEQ v|SET k x IFDNE 0 KEEPTTL|SET d 1|DELEX d IFEQ 1", "SET k x")]
    public void Commands_give_the_keys_of_Redis(string commands, string keys) =>
        Assert.Equal(keys, KeysOf(Read("a.aof", Aof(commands))));

    [Theory]
    [InlineData("ZUNIONSTORE o 1 z|PEXPIREAT o 1000|ZUNIONSTORE o 1 z")]
    [InlineData("SET o 1 PXAT 1000|BITOP NOT o a")]
    [InlineData("ZUNIONSTORE o 1 z|PEXPIREAT o 1000|ZREM o a|ZADD o 1 b")]
    [InlineData("SET o 1 PXAT 4000000000000|SETBIT o 1 1|SET o 2 KEEPTTL")]
    public void A_key_whose_expiry_is_not_known_is_named(string commands) => Assert.StartsWith(
        "database 0, key \"o\"", Assert.Single(Read("a.aof", Aof(commands)).Omissions(DateTimeOffset.UtcNow)),
        StringComparison.Ordinal);

    [Fact]
    public void One_file_of_an_append_only_directory_is_refused()
    {
        const string Base = "appendonly.aof.1.base.rdb";
        AssertRefused(Incremental, Aof("SET c d"), "import the whole appendonlydir");
        Write("appendonly.aof.manifest", $"file {Base} seq 1 type b\nfile {Incremental} seq 1 type i\n");
        Write("temp-appendonly.aof.manifest", "file");
        AssertRefused(Base, Snapshot, $"import {_directory.FullName}");
        AssertRefused(Incremental, Aof("SET c d"), $"import {_directory.FullName}");
        Assert.Equal("SET a b|SET c d", KeysOf(RedisDump.Read(_directory.FullName)));

        Write(Incremental, "");
        Assert.Equal("SET a b", KeysOf(Read(Base, Snapshot)));
    }

    [Theory]
    [Trait("Category", "System")]
    [InlineData(Snapshot + "0123456789abcdef0123456789abcdef01234567", "SET a b", 0)] // redis-cli --rdb -
    [InlineData(Snapshot + "Transfer finished with success.\n", "SET a b", 1)]
    [InlineData(Snapshot + "*2\r\n$3\r\nDEL\r\n$1\r\na\r\n", "", 0)]
    [InlineData("REDIS0004\u00fe\0\0\u0001a\u0001b\u00ff", "SET a b", 0)]
    [InlineData("REDIS0003\u00fe\0\t\u0001h\b\u0001\u0001f\u0001\u0001v?\u00ff\u00ff", "HSET h f v", 0)]
    public void A_snapshot_that_Redis_loads_is_imported(string content, string keys, int warnings)
    {
        var dump = Read("dump.rdb", content);
        Assert.Equal((keys, warnings), (KeysOf(dump), dump.Warnings.Count));
        using var redis = RedisOnFiles.TryStart(_directory.FullName, "");
        Assert.Equal("1", redis!.Client.Ask("DBSIZE"));
    }

    [Theory]
    [InlineData("DEL a")]
    [InlineData("MULTI|DEL a|SET b 2|EXEC")]
    public void An_append_only_file_that_is_cut_at_any_byte_is_imported_with_a_warning(string last)
    {
        for (var length = 1; length < Aof(last).Length; length++)
        {
            var dump = Read("appendonly.aof.bak", Aof("SET a 1") + Aof(last)[..length]);
            Assert.Equal("SET a 1", KeysOf(dump));
            Assert.Contains($"last {length} bytes", Assert.Single(dump.Warnings), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Damage_is_not_taken_for_a_cut()
    {
        AssertRefused("a.aof", Aof("SET a 1") + new string('\0', 100), "redis-check-aof");
        AssertRefused("a.aof", Aof("SET a 1")[..^1] + Aof("SET b 1"), "line 7");
        AssertRefused("dump.rdb", Snapshot + Snapshot, "several snapshots");
    }

    /// <summary>The allocated memory stands for the time, which depends on the machine.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("ZADD k # m#|ZADD k -1 old|ZREMRANGEBYSCORE k -inf (0|ZINCRBY k 1 m#|PEXPIREAT k 4000000000000 GT")]
    [InlineData("ZADD k # m# # n#|ZPOPMIN k|ZADD k -1 old|ZREMRANGEBYRANK k 0 0")]
    [InlineData("HSET k f# v|HINCRBY k n 1|HDEL k none")]
    [InlineData("SADD k m# n#|SREM k n#")]
    [InlineData("RPUSH k m# n#|LPOP k|LTRIM k 0 -1|RPOPLPUSH k k")]
    [InlineData("APPEND k some-text-#|SETRANGE k # x")]
    public void The_work_for_commands_on_one_key_is_linear(string commands)
    {
        Assert.InRange(BytesFor(2000), 0, 5 * BytesFor(500));

        long BytesFor(int rounds)
        {
            var path = Write("a.aof", string.Concat(Enumerable.Range(0, rounds)
                .Select(round => Aof(commands.Replace("#", $"{round}", StringComparison.Ordinal)))));
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Single(RedisDump.Read(path).Keys(DateTimeOffset.UtcNow));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Only_the_final_size_of_a_collection_counts()
    {
        var commands = $"RPUSH l a {new string('x', 1 << 20)}";
        Assert.Single(Read("a.aof", Aof(commands)).Omissions(DateTimeOffset.UtcNow));
        Assert.Equal("RPUSH l a", KeysOf(Read("a.aof", Aof(commands + "|RPOP l"))));
    }

    private static string Aof(string commands) => string.Concat(
        commands.Split('|').Select(static command => Encoding.Latin1.GetString(RespClient.Encode(command.Split(' ')))));

    private static string KeysOf(RedisDump dump) => string.Join('|', dump.Keys(DateTimeOffset.UtcNow)
        .SelectMany(DumpedCommands.Of)
        .Select(static command => string.Join(' ', command.Select(Encoding.Latin1.GetString)))
        .Order(StringComparer.Ordinal));

    private void AssertRefused(string name, string content, string cause) => Assert.Contains(
        cause, Assert.Throws<InvalidDataException>(() => Read(name, content)).Message, StringComparison.Ordinal);

    private RedisDump Read(string name, string content)
    {
        var path = Write(name, content);
        Assert.True(RedisDump.IsDump(path));
        return RedisDump.Read(path);
    }

    private string Write(string name, string content)
    {
        var path = Path.Combine(_directory.FullName, name);
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes(content));
        return path;
    }
}
