using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Changes;

[Trait("Category", "System")]
public sealed class CommandTableTests(RealRedis redis) : IClassFixture<RealRedis>
{
    /// <summary>The commands on one key that the last release knows.</summary>
    private const string Released =
        "append bitcount bitfield bitfield_ro bitpos cas casver decr decrby del exists expire expireat expiretime "
        + "extend get getbit getdel getex getrange getset getver hdel hexists hget hgetall hincrby hincrbyfloat "
        + "hkeys hlen hmget hmset hrandfield hscan hset hsetnx hstrlen hvals incr incrby incrbyfloat lindex linsert "
        + "llen lock lockinfo lpop lpos lpush lpushx lrange lrem lset ltrim mget mset persist pexpire pexpireat "
        + "pexpiretime psetex pttl rpop rpush rpushx sadd scard set setbit setex setnx setrange sismember smembers "
        + "smismember spop srandmember srem sscan strlen substr touch ttl type unlink unlock zadd zcard zcount "
        + "zincrby zlexcount zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrank zrem "
        + "zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan "
        + "zscore";

    private static readonly string[] Own = "cas casver getver lock extend unlock lockinfo export sentinel".Split(' ');

    /// <summary>Any change of one register can be forwarded. A new command needs a rule that prevents this.</summary>
    [Fact]
    public void A_member_of_the_last_release_gets_only_commands_that_it_knows() => Assert.Equal(
        Released.Split(' '),
        CommandTable.All.Where(static spec => Enumerable.Range(2, 4).Any(spec.IsOnOneKey))
            .Select(static spec => spec.Name).Order(StringComparer.Ordinal));

    /// <summary>The rights of a command, and the keys that a script may use, follow from these columns.</summary>
    [Fact]
    public void Arities_keys_and_writes_are_those_of_Redis()
    {
        using var client = new RespClient(redis.Port);
        Assert.All(CommandTable.All.Where(static spec => !Own.Contains(spec.Name)), spec =>
        {
            var info = client.Ask("COMMAND", "INFO", spec.Name);
            Assert.StartsWith($"[[\"{spec.Name}\", {spec.Arity}, ", info, StringComparison.Ordinal);
            var count = spec.Arity > 0 ? spec.Arity : 1 + (2 * -spec.Arity);
            string[] words =
                [spec.Name, .. Enumerable.Range(1, count - 1).Select(i => i == spec.Keys.CountAt ? "2" : $"k{i}")];
            var keys = spec.Keys.IndexesIn(Edit.CommandOf(words).Arguments).Select(index => $"\"{words[index]}\"");
            var expected = client.Ask(["COMMAND", "GETKEYS", .. words]);
            Assert.Equal(expected[0] == '-' ? "[]" : expected, $"[{string.Join(", ", keys)}]");
            if (spec.Function is not null)
            {
                Assert.NotEqual(spec.IsRead, info.Contains("[+write", StringComparison.Ordinal));
            }
        });
    }

    /// <summary>redis-py reads the seventh field without a check if it speaks version 3 of the protocol.</summary>
    [Fact]
    public async Task A_command_is_described_by_the_ten_fields_of_Redis_7()
    {
        var server = new RedisUnderTest();
        await server.InitializeAsync();
        using (var client = new RespClient(server.Port))
        {
            Assert.Equal("[[\"get\", 2, [+readonly], 1, 1, 1, [], [], [], []]]", client.Ask("COMMAND INFO get"));
        }
        await server.DisposeAsync();
    }

    [Theory]
    [InlineData("run")]
    [InlineData("pipeline")]
    [InlineData("exec-answer")]
    [InlineData("get-if-string")]
    public void Clients_cannot_send_internal_commands(string name)
    {
        Assert.NotNull(CommandTable.FindChange(Encoding.ASCII.GetBytes(name)));
        Assert.Null(CommandTable.Find(Encoding.ASCII.GetBytes(name)));
    }
}
