using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

/// <summary>A script gets the integers of Lua 5.4 only if Redis cannot run it.</summary>
public sealed class VersionTests(RedisUnderTest synod) : IClassFixture<RedisUnderTest>
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("local whole = math.tointeger or math.floor return 'slot:' .. whole(ARGV[1]) / 2", "slot:5")]
    [InlineData("local kind = math.type if kind then return 'new' end return 'old:' .. ARGV[1] / 2", "old:5")]
    [InlineData("if ARGV[1] == '' then return string.pack('b', 1) end return 'n:' .. ARGV[1] / 2", "n:5")]
    [InlineData("return math.type(1) .. ':' .. ARGV[1] / 2", "integer:5.0")]
    [InlineData("local s = 0 for i = 1, 1000000 do s = s + i end return math.type(s)", "integer")]
    [InlineData("return ('b'):pack(65)", "A")]
    public void A_script_that_runs_in_Redis_has_its_result(string script, string text)
    {
        using var client = new RespClient(synod.Port);
        Assert.Equal($"\"{text}\"", client.Ask("EVAL", script, "0", "10"));
    }

    [Fact]
    public void A_script_that_needs_Lua_5_4_changes_its_keys_once()
    {
        const string Script = "local count = redis.call('incr', KEYS[1]) return math.tointeger(count)";
        using var client = new RespClient(synod.Port);
        Assert.Equal("1", client.Ask("EVAL", Script, "1", "once"));
        Assert.Equal("\"1\"", client.Ask("GET", "once"));
    }
}
