using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

public sealed class ScriptTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Theory]
    [InlineData("return 1.9", "1")]
    [InlineData("return {1, 'a', {true, false}, {ok='fine'}}", "[1, \"a\", [1, nil], +fine]")]
    [InlineData("return {1, nil, 3}", "[1]")]
    [InlineData("return redis.error_reply('MINE broken')", "-MINE broken")]
    [InlineData("return redis.call('set', KEYS[1], 6 / 2)", "+OK")]
    [InlineData("redis.call('set', KEYS[1], ARGV[1]) return redis.call('get', KEYS[1])", "\"one\"")]
    [InlineData(
        "return redis.call('get', 'none')",
        "-CROSSSLOT a script of Synod can use only the keys that it was called with, not 'none', on @user_script:1")]
    [InlineData("return redis.pcall('get')['err']", "\"ERR Wrong number of args calling Redis command from script\"")]
    [InlineData("return (string.gsub('a-b', '%a', function(x) return x .. x end))", "\"aa-bb\"")]
    [InlineData("local t = {3, 1, 2} table.sort(t, function(a, b) return a > b end) return t", "[3, 2, 1]")]
    [InlineData("return #redis.call('TIME')[1] .. #redis.call('time')", "\"102\"")]
    [InlineData(
        "local ok, e = pcall(redis.call, 'lpush', KEYS[1], 1) return 'failed: ' .. e",
        "\"failed: WRONGTYPE Operation against a key holding the wrong kind of value\"")]
    [InlineData("#!lua flags=no-writes\nreturn 1", "1")]
    [InlineData("return string.rep('', 1e9) .. string.rep('a', 2, '-')", "\"a-a\"")]
    [InlineData("return table.move({1, 2, 3}, 1, 3, 2)", "[1, 1, 2, 3]")]
    [InlineData("return table.move({1, 2, 3}, 2, 3, 1)", "[2, 3, 3]")]
    [InlineData("return table.move({1, 2}, 1, 2, 3, {7, 8})", "[7, 8, 1, 2]")]
    [InlineData("local t = {1, 2} table.insert(t, 1, 0) table.insert(t, 4, 4) table.insert(t, 5) return t", "[0, 1, 2, 4, 5]")]
    [InlineData("local t = {1, 2, 3} return {table.remove(t, 1), table.remove(t), #t, t[1]}", "[1, 3, 1, 2]")]
    [InlineData("return tostring(6 / 2) .. #ARGV .. type(rawget(_G, 'os')) .. type(load)", "\"32nilnil\"")]
    public void Results_are_converted_as_in_Redis(string script, string answer)
    {
        using var client = new RespClient(server.Port);
        client.Ask("SET script:results old");
        Assert.Equal(answer, client.Ask("EVAL", script, "1", "script:results", "one", "two"));
    }

    [Checklist("43")]
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("while true do end")]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("table.sort({3, 2, 1}, function() while true do end end)")]
    [InlineData("string.gsub('abc', '.', function() while true do end end)")]
    [InlineData("local s = 'x' while true do s = s .. s end")]
    [InlineData("local t = {} for i = 1, 1e9 do t[i] = {} end")]
    [InlineData("return string.rep('x', 1e9)")]
    [InlineData("local t = {} t[1] = t return t")]
    [InlineData("table.move({}, 1, 1e15, 1)")]
    [InlineData("local t = {} for i = 1, 5e4 do t[i] = 1 end while true do table.insert(t, 1, 1) end")]
    [InlineData("local s = string.rep('x', 1e6) while true do string.reverse(s) end")]
    [InlineData("local s = string.rep('x', 1e6) return {s, s}")]
    public void Scripts_beyond_a_limit_end_and_change_nothing(string script)
    {
        using var client = new RespClient(server.Port);
        client.Ask("SET limited old");
        var answer = client.Ask("EVAL", $"redis.call('set', KEYS[1], 'new') {script}", "1", "limited");
        Assert.StartsWith("-ERR the ", answer, StringComparison.Ordinal);
        Assert.Equal("\"old\"", client.Ask("GET limited"));
        Assert.Equal("1", client.Ask("EVAL", "return 1", "0"));
    }

    [Checklist("43")]
    [Theory]
    [InlineData("redis.call('incr', KEYS[1])", "-ERR value is not an integer or out of range")]
    [InlineData("error('stop')", "-ERR user_script:1: stop")]
    [InlineData("return x()", "-ERR user_script:1: Script attempted to access nonexistent global variable 'x'")]
    [InlineData("string.x = 1", "-ERR user_script:1: Attempt to modify a readonly table")]
    [InlineData("x = 1", "-ERR user_script:1: Attempt to modify a readonly table")]
    [InlineData("KEYS = {} error('stop')", "-ERR user_script:1: stop")]
    public void A_script_that_fails_changes_nothing(string script, string error)
    {
        using var client = new RespClient(server.Port);
        client.Ask("SET failing old");
        Assert.StartsWith(
            error + " script: ", client.Ask("EVAL", $"redis.call('set', KEYS[1], 'new') {script}", "1", "failing"),
            StringComparison.Ordinal);
        Assert.Equal("\"old\"", client.Ask("GET failing"));
    }

    [Fact]
    public void A_script_can_replace_its_own_arguments()
    {
        const string Script = """
            local function first() return ARGV[1] end
            ARGV = cjson.decode(ARGV[1])
            KEYS = KEYS[1]
            return KEYS .. first() .. _G.ARGV[2]
            """;
        using var client = new RespClient(server.Port);
        Assert.Equal("\"kab\"", client.Ask("EVAL", Script, "1", "k", """["a", "b"]"""));
        Assert.Equal("\"lcd\"", client.Ask("EVAL", Script, "1", "l", """["c", "d"]"""));
    }

    /// <summary>After a restore, tokens count the microseconds since 2025, and get their 15th digit in 2028.</summary>
    [Theory]
    [InlineData("99999999999999", "99999999999999")]
    [InlineData("100000000000001", "100000000000001")]
    [InlineData("-1000000000000010", "-1000000000000010")]
    [InlineData("100000000000010", "1.0000000000001e+14")]
    [InlineData("9007199254740994", "9.007199254741e+15")]
    public void Json_does_not_round_an_exact_whole_number(string number, string json)
    {
        using var client = new RespClient(server.Port);
        Assert.Equal($"\"{json}\"", client.Ask("EVAL", "return cjson.encode(tonumber(ARGV[1]))", "0", number));
    }

    [Fact]
    public void Scripts_are_known_by_their_hash()
    {
        using var client = new RespClient(server.Port);
        const string Hash = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
        Assert.Equal("+OK", client.Ask("SCRIPT", "FLUSH"));
        Assert.Equal("-NOSCRIPT No matching script. Please use EVAL.", client.Ask("EVALSHA", Hash, "0"));
        Assert.Equal($"\"{Hash}\"", client.Ask("SCRIPT", "LOAD", "return 1"));
        Assert.Equal("1", client.Ask("EVALSHA", Hash, "0"));
        Assert.Equal("[1, 0]", client.Ask("SCRIPT", "EXISTS", Hash, "0"));
        Assert.StartsWith(
            "-ERR Error compiling script", client.Ask("SCRIPT", "LOAD", "return +"), StringComparison.Ordinal);
    }

    [Fact]
    public void Random_members_differ_within_a_script_and_a_pipeline()
    {
        using var client = new RespClient(server.Port);
        client.Ask("SADD random 0 1 2 3 4 5 6 7 8 9");
        const string Script = "local r = {} for i = 1, 30 do r[i] = redis.call('srandmember', KEYS[1]) end return r";
        Assert.InRange(client.Ask("EVAL", Script, "1", "random").Trim('[', ']').Split(", ").Distinct().Count(), 5, 10);
        client.Send(Enumerable.Repeat(RespClient.Encode("SRANDMEMBER", "random"), 30).SelectMany(bytes => bytes).ToArray());
        Assert.InRange(Enumerable.Range(0, 30).Select(_ => client.Read()).Distinct().Count(), 5, 10);
    }

    [Fact]
    public void Each_run_of_a_script_has_other_random_numbers()
    {
        using var client = new RespClient(server.Port);
        var numbers = Enumerable.Range(0, 20).Select(_ => client.Ask("EVAL", "return math.random(2^30)", "0"));
        Assert.InRange(numbers.Distinct().Count(), 19, 20);
    }

    [Fact]
    public void A_script_can_have_several_keys()
    {
        using var client = new RespClient(server.Port);
        Assert.Equal("2", client.Ask(
            "EVAL", "redis.call('mset', 'a', 1, 'b', 1) return redis.call('del', 'a', 'b')", "2", "a", "b"));
    }
}
