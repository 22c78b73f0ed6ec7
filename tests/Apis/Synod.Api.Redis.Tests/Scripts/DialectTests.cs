using Synod.Api.Redis.Tests.Changes;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

/// <summary>Every script is one of Lua 5.1. Whole numbers stay exact until it computes with them.</summary>
public sealed class DialectTests(RedisUnderTest synod) : IClassFixture<RedisUnderTest>
{
    [Theory]
    [InlineData("local whole = math.tointeger or math.floor return 'slot:' .. whole(ARGV[1]) / 2", "slot:5")]
    [InlineData("local kind = math.type if kind then return 'new' end return 'old:' .. ARGV[1] / 2", "old:5")]
    [InlineData("if ARGV[1] == '' then return string.pack('b', 1) end return 'n:' .. ARGV[1] / 2", "n:5")]
    public void A_script_that_only_looks_for_a_later_function_has_the_result_of_Redis(string script, string text)
    {
        using var client = new RespClient(synod.Port);
        Assert.Equal($"\"{text}\"", client.Ask("EVAL", script, "0", "10"));
    }

    /// <summary>A member of 0.5.0 accepts such a script, and can forward its change to this one.</summary>
    [Theory]
    [InlineData("return 7 // 2", "Error compiling script")]
    [InlineData("return 1 << 2", "Error compiling script")]
    [InlineData("return 1 & 2", "Error compiling script")]
    [InlineData("return ~1", "Error compiling script")]
    [InlineData("goto done ::done::", "Error compiling script")]
    [InlineData("return math.type(1)", "attempt to call field 'type'")]
    [InlineData("return ('b'):pack(65)", "attempt to call method 'pack'")]
    public void The_change_of_a_script_for_Lua_5_4_fails_and_changes_nothing(string script, string error)
    {
        var edit = new Edit();
        Assert.Contains(error, edit.Evaluate("redis.call('incr', KEYS[1]) " + script), StringComparison.Ordinal);
        Assert.Equal(":0", edit.Evaluate("return redis.call('exists', KEYS[1])"));
    }

    /// <summary>After <c>--bump-revision</c>, revisions can exceed 2^53. Both tokens have the same double.</summary>
    [Theory]
    [InlineData("9007199254740992", "9007199254740993")]
    [InlineData("9223372036854775806", "9223372036854775807")]
    public void A_fence_tells_neighbouring_tokens_apart(string stale, string token)
    {
        const string Fence = """
            local token, seen = tonumber(ARGV[1]), tonumber(redis.call('get', KEYS[1]) or 0)
            if token < seen then return 'refused by ' .. seen end
            redis.call('set', KEYS[1], math.max(seen, token))
            return {token, string.format('%d', token), ({[seen] = 'again'})[token] or 'new'}
            """;
        using var client = new RespClient(synod.Port);
        client.Ask("EVAL", Fence, "1", token, stale);

        Assert.Equal($"[{token}, \"{token}\", \"new\"]", client.Ask("EVAL", Fence, "1", token, token));
        Assert.Equal($"\"refused by {token}\"", client.Ask("EVAL", Fence, "1", token, stale));
        Assert.Equal($"\"{token}\"", client.Ask("GET", token));
    }
}
