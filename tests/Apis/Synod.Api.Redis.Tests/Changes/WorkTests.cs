using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>The work of every command is bounded, or a named limit refuses it.</summary>
public sealed class WorkTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    private static readonly string Exceeded = "-" + WorkBudget.Exceeded;
    private static readonly string LongName = new('a', 16_000);
    private static readonly string SlowPattern = $"*{new string('?', 8_000)}b";

    private readonly Edit _edit = new();

    [Theory]
    [InlineData("HSET", "'hincrby', KEYS[1], i, 1", "HGET k 100", "$3\r\n101")]
    [InlineData("SADD", "'srem', KEYS[1], i", "SCARD k", ":9900")]
    [InlineData("RPUSH", "'lpop', KEYS[1]", "LINDEX k 0", "$2\r\n51")]
    [InlineData("ZADD", "'zincrby', KEYS[1], 1e5, i) redis.call('zrank', KEYS[1], i", "ZRANK k 100", ":9999")]
    public void A_script_decodes_a_collection_once(string creator, string call, string read, string answer)
    {
        _edit.Run([creator, "k", .. Enumerable.Range(2, 20_000).Select(static i => $"{i / 2}")]);
        Assert.Equal(":1", _edit.Evaluate($"for i = 1, 100 do redis.call({call}) end return 1"));
        Assert.InRange(_edit.Steps, 10_000, 700_000); // Each decoding takes 10,000 or more.
        Assert.Equal(answer, _edit.Run(read.Split(' ')));
    }

    /// <summary>A lookup has a fixed price. The second half of these keys cancels the first in xxHash32.</summary>
    [Fact]
    public void Keys_that_collide_with_every_seed_of_HashCode_have_different_hashes()
    {
        const uint InverseOfPrime3 = 2828982549, Prime4 = 668265263;
        var numbers = Enumerable.Range(0, 1000).Select(static i => unchecked(
            ((long)((uint)-i * Prime4 * InverseOfPrime3) << 32) + (((uint)i << 15) * InverseOfPrime3))).ToList();
        Assert.InRange(CountHashes(static n => HashCode.Combine((int)n, (int)(n >> 32))), 1, 2);
        Assert.InRange(CountHashes(static n => ((LuaValue)n).Hash), 990, 1000);
        Assert.InRange(CountHashes(static n => BytesComparer.Instance.GetHashCode(BytesOf(n))), 990, 1000);
        Assert.InRange(CountHashes(static n => KeyComparer.Instance.GetHashCode(BytesOf(n))), 990, 1000);

        int CountHashes(Func<long, int> hashOf) => numbers.Select(hashOf).Distinct().Count();
        static byte[] BytesOf(long number) => BitConverter.GetBytes(number);
    }

    [Theory]
    [InlineData(1000, 0)]
    [InlineData(2, 300)]
    public void A_transaction_can_run_a_script_a_thousand_times(int keys, int statements)
    {
        using var client = new RespClient(server.Port);
        var script = "local a = 0 " + string.Concat(Enumerable.Repeat("a = a + 1 ", statements))
            + "return redis.call('incr', KEYS[1])";
        var hash = client.Ask("SCRIPT", "LOAD", script).Trim('"');
        var lines = Enumerable.Range(0, 1000).Select(i => $"EVALSHA {hash} 1 run{keys}:{i % keys}").Prepend("MULTI");
        client.Send([.. lines.SelectMany(static line => RespClient.Encode(line.Split(' ')))]);
        Assert.All(lines, _ => Assert.Matches("OK|QUEUED", client.Read()));
        Assert.EndsWith($", {1000 / keys}]", client.Ask("EXEC"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_script_that_fails_in_a_transaction_restores_each_of_its_keys()
    {
        using var client = new RespClient(server.Port);
        Array.ForEach(["MULTI", "APPEND first a", "APPEND first b", "SET other c"], line => client.Ask(line));
        client.Ask(
            "EVAL", "for _, key in ipairs(KEYS) do redis.call('setrange', key, 0, 'x') end error()", "3",
            "first", "second", "first");
        client.Ask("MGET first second other");
        Assert.EndsWith("[\"ab\", nil, \"c\"]]", client.Ask("EXEC"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'append', KEYS[1], ('x'):rep(100)", "STRLEN k", ":800000")]
    [InlineData("'setrange', KEYS[1], 200 * i, 'a'", "BITCOUNT k", ":9003")]
    [InlineData("'setbit', KEYS[1], 2000 * i, 1", "BITCOUNT k", ":3003")]
    [InlineData("'bitfield', KEYS[1], 'incrby', 'u8', 2000 * i, 1", "BITCOUNT k", ":3003")]
    public void A_script_changes_a_large_string_in_place(string call, string read, string answer)
    {
        _edit.Run("SETRANGE", "k", "499999", "a");
        Assert.StartsWith("-ERR", _edit.Evaluate($"local i = 7 redis.call({call}) error()"), StringComparison.Ordinal);
        Assert.Equal(":3", _edit.Run("BITCOUNT", "k"));
        Assert.Equal(":1", _edit.Evaluate($"for i = 1, 3000 do redis.call({call}) end return 1"));
        Assert.Equal(answer, _edit.Run(read.Split(' ')));
    }

    [Fact]
    public void A_script_that_fails_in_a_transaction_restores_the_decoded_collection()
    {
        using var client = new RespClient(server.Port);
        Array.ForEach(["MULTI", "HSET undone a 1"], line => client.Ask(line));
        client.Ask("EVAL", "redis.call('hset', KEYS[1], 'a', 2, 'b', 2) error()", "1", "undone");
        client.Ask("HGETALL undone");
        Assert.EndsWith("[\"a\", \"1\"]]", client.Ask("EXEC"), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("LPUSH k", "", "LREM k 0 ", ":60000")]
    [InlineData("RPUSH k", "", "LPOS k x RANK -1", "$-1")]
    [InlineData("SADD k", "#", "SPOP k 0", "*0")]
    [InlineData("ZADD k", "-# #", "ZREMRANGEBYRANK k 0 -1", ":30000")]
    public void Commands_with_many_elements_take_linear_work(string start, string element, string next, string answer)
    {
        var words = Enumerable.Range(1, 60_000).SelectMany(i => element.Replace("#", $"{i}").Split(' ')).Take(60_000);
        Assert.StartsWith(":", _edit.Run([.. start.Split(' '), .. words]), StringComparison.Ordinal);
        Assert.InRange(_edit.Steps, 60_000, 100 * 60_000);
        Assert.Equal(answer, _edit.Run(next.Split(' ')));
        Assert.InRange(_edit.Steps, 60_000, 100 * 60_000);
    }

    [Theory]
    [InlineData("SADD k a", "SRANDMEMBER k -262145", "a negative count can ask for 262144 elements")]
    [InlineData("HSET k a 1", "HRANDFIELD k -4000000000 WITHVALUES", "a negative count can ask for 262144 elements")]
    [InlineData("ZADD k 1 a", "ZRANDMEMBER k -4000000000", "a negative count can ask for 262144 elements")]
    [InlineData("SET k a", "SETBIT k 4294967295 1", "maximum allowed size")]
    [InlineData("SET k a", "BITFIELD k SET u8 4000000000 1", "maximum allowed size")]
    [InlineData("SET k a", "SETRANGE k 500000000 a", "maximum allowed size")]
    [InlineData("SETRANGE k 5000 a", "LCS k k", "steps of work")]
    public void A_huge_count_or_offset_is_refused_before_any_work(string setup, string command, string error)
    {
        _edit.Run(setup.Split(' '));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Contains(error, _edit.Run(command.Split(' ')), StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("SETRANGE k 1000000 a", "BITOP OR k")]
    [InlineData("ZADD k #", "ZUNION 60000")]
    public void A_command_that_repeats_a_large_key_ends_at_the_limit(string setup, string command)
    {
        _edit.Run(setup.Replace("#", string.Join(' ', Enumerable.Range(0, 2000))).Split(' '));
        Assert.Equal(Exceeded, _edit.Run([.. command.Split(' '), .. Enumerable.Repeat("k", 60_000)]));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("KEYS #")]
    [InlineData("SCAN 0 COUNT 1000 MATCH #")]
    [InlineData("SSCAN members 0 MATCH #")]
    public void A_slow_pattern_ends_at_the_limit(string command)
    {
        using var client = new RespClient(server.Port);
        _ = (client.Ask("SET", LongName, "1"), client.Ask("SADD", "members", LongName));
        Assert.Equal(Exceeded, client.Ask(command.Replace("#", SlowPattern)));
    }

    [Fact]
    public void A_subscriber_with_a_slow_pattern_is_dropped_and_others_get_the_message()
    {
        using RespClient slow = new(server.Port), quick = new(server.Port), publisher = new(server.Port);
        slow.Ask("PSUBSCRIBE", $"*{new string('?', 1000)}b");
        quick.Ask("PSUBSCRIBE", "a*");
        Assert.Equal("1", publisher.Ask("PUBLISH", LongName, "news"));
        Assert.EndsWith("\"news\"]", quick.Read(), StringComparison.Ordinal);
        Assert.ThrowsAny<IOException>(slow.Read);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Each_command_of_a_pipeline_has_the_whole_limit()
    {
        using var client = new RespClient(server.Port);
        client.Ask("SADD", "long", LongName);
        var scan = RespClient.Encode("SSCAN", "long", "0", "MATCH", $"*{new string('?', 200)}b"); // 3,000,000 steps.
        client.Send([.. "wxyz".SelectMany(member => RespClient.Encode("SADD", "long", $"{member}").Concat(scan))]);
        Assert.All(Enumerable.Range(0, 4), _ => Assert.Equal(("1", "[\"0\", []]"), (client.Read(), client.Read())));
    }

    [Fact]
    public void A_collection_that_grows_too_large_in_a_pipeline_fails_one_command_only()
    {
        using var client = new RespClient(server.Port);
        client.Ask("RPUSH", "nearly", new string('x', (1 << 20) - 100));
        string[] items = ["a", new string('y', 200), "b"];
        client.Send([.. items.SelectMany(static item => RespClient.Encode("RPUSH", "nearly", item))]);
        Assert.Equal(["2", "-ERR", "3"], items.Select(_ => client.Read().Split(' ')[0]).ToList());
    }

    [Fact]
    public void A_transaction_cannot_repeat_a_long_script_beyond_the_size_of_a_command()
    {
        using var client = new RespClient(server.Port);
        var hash = client.Ask("SCRIPT", "LOAD", new string(' ', 1 << 20)).Trim('"');
        Enumerable.Repeat($"EVALSHA {hash} 0", 100).Prepend("MULTI").ToList().ForEach(line => client.Ask(line));
        Assert.EndsWith($"can have {RespLimits.CommandBytesMax} bytes", client.Ask("EXEC"), StringComparison.Ordinal);
    }
}
