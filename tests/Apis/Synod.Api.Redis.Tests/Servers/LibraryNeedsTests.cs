namespace Synod.Api.Redis.Tests.Servers;

/// <summary>Scripts, databases, transactions and channels answer as in a real redis-server.</summary>
[Trait("Category", "System")]
public sealed class LibraryNeedsTests(RedisUnderTest synod, RealRedis redis)
    : IClassFixture<RedisUnderTest>, IClassFixture<RealRedis>
{
    private const string Scripts = """
        return 'w:'..120/60
        return 1 .. 2 .. -3 .. 2^53 .. 1/3 .. #ARGV+1 .. [[a..b]] .. "\"..-" --[==[ .. ]==] .. 1e-7 .. 0x10 -- ..
        local function f(...) return ... .. 1 end return f(4/2) .. (function() return 6/2 .. '' end)() .. ({8/2})[1]
        local s = '' for i = 1, 6/2 do if i..'' == '2' then s = s .. i*1.0 else s = s .. -i end end return s
        return {tostring(4611686018427387904 * 4), tostring('4611686018427387904' * '4'),
            tostring(9223372036854775807 + 1)}
        return {7 % 3, -7 % 3, 5.5 % 2 .. '', 1 - 2 - 3, 2 + 3 * 4, 12 / 2 * 3, -2 ^ 2, 1 % 0 ~= 1 % 0, 2 * 3 % 4}
        return string.format('%d %5d %x %s %5.2f %% %c %q', 3.5, -3.5, 255.9, 4/2, 1/3, 65.5, 'a')
        return {('abcdef'):sub(1.5, 7/2), string.rep(4/2, 2.5), string.len(10/2), (string.gsub('a', 'a', 4/2)),
            string.char(65.5)}
        return {table.concat({1, 4/2, 'x', 0.5}, 6/2), unpack({1, 2, 3}, 1.5, 2.5)}
        return table.concat({1, {}})
        return 'a' .. nil
        redis.call('set', KEYS[1], 10) return redis.call('incr', KEYS[1]) / 11 .. ':' .. math.floor(7 / 2)
        return {redis.sha1hex(''), redis.sha1hex('abc'), redis.sha1hex(4/2)}
        return cjson.encode({1, 2.5, 4/2, 1e15, 'a/"\n\1\127\200', true, cjson.null, {}, {a = {1}}, {[1] = 1,
            [3] = 3}, {[0] = 1}})
        return cjson.encode({[1] = 1, [100] = 2})
        return cjson.encode(1/0)
        local t = {} t[1] = t return cjson.encode(t)
        local t = cjson.decode(' {"a": [1, -2.5e1, null, true, "\\u00e4\\ud83d\\ude00\\n"], "b": {}} ') return
            {t.a[1] .. t.a[2], t.a[3] == cjson.null, t.a[4], t.a[5], #t.a}
        local r = {} for i, s in ipairs{'', '[1,]', '{"a" 1}', '[1] x', '"a', '"\\ud800"', '{1:2}',
            string.rep('[', 2000), '[]', '0'} do r[i] = pcall(cjson.decode, s) and 1 or 0 end return r
        return cmsgpack.pack(0, 127, 128, 256, 65536, 2^32, -1, -32, -33, -128, -129, -32769, -2^31 - 1, 0.5,
            0.1, 1e30, true, nil)
        return cmsgpack.pack('', string.rep('x', 32), string.rep('x', 256), {}, {1, {2}}, {a = 1}, {[2] = 1})
        local t = {} for i = 1, 20 do t[i] = i * -1000 end return {cmsgpack.unpack(cmsgpack.pack(t, 'a', 2^40,
            -5, 200, {{true}}))}
        local t = {} t[1] = t return cmsgpack.pack(t)
        return {(pcall(cmsgpack.unpack, '\220\0\5')), (pcall(cmsgpack.unpack, '\193')),
            cmsgpack.unpack('\129\161a\7').a}
        return {bit.tobit(2^32 + 5), bit.tobit(2.5), bit.bnot(0), bit.band(7, -2, 12), bit.bor(1, 2^31),
            bit.bxor(5, '3'), bit.bswap(0x12345678)}
        return {bit.lshift(1, 63), bit.rshift(-256, 4), bit.arshift(-256, 4), bit.rol(0x80000001, 1),
            bit.ror(1, 1), bit.rol(5, 0), bit.tohex(255), bit.tohex(255, -4)}
        return {struct.pack('>HbI3sc2d<lxf', 513, -1, 70000, 'ab', 'xyz', 0.5, -2, 1.5), struct.pack('!4bi', 1,
            2), struct.size('!bhd')}
        return {struct.unpack('dLc0>hBs', struct.pack('dLc0>hBs', 3, 2, 'ab', -2, 255, 'z'))}
        return struct.unpack('i', 'ab')
        return {true, false, {double = 2.5}, {map = {a = 1}}, {set = {a = true}}, {big_number = '123'}}
        redis.setresp(3) redis.call('del', KEYS[1]) redis.call('hset', KEYS[1], 'a', 1) return {true, false,
            redis.call('hgetall', KEYS[1])}
        redis.setresp(3) redis.call('del', KEYS[1]) redis.call('zadd', KEYS[1], 1.5, 'a') return
            {redis.call('zscore', KEYS[1], 'a'), redis.call('zscore', KEYS[1], 'b') == nil}
        return redis.call('publish', 'none', 'x')
        return {('a b c d'):gsub('%a', {a = 1 + 1, b = 1 / 2, c = false})}
        local x = 42 for i = 1, 50 do x = (x * 1103515245 + 12345) % 2147483647 end return x
        local t = {17} return 1%0.1 ..':'..-t[1]%5%3*2+9%2^2-'7'*3%(11%4)/2 ..':'..#t%2 ..2^-1%math.max(7%4,1)
        local maxinteger = 10 return 'w:' .. maxinteger / 2
        local whole = math.tointeger or math.floor return 'slot:' .. whole(10) / 2
        return {type(math.type), type(math['ult']), type(string.pack), type(('').unpack), 10 / 2 .. ''}
        return {string.format('%d %s', '3.5', 'a'), table.concat({'1.0', 1 + 1}), table.concat({1, 'a'}, 4 / 2)}
        """;

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void Scripts_compute_as_in_Redis(string protocol) =>
        Compare(protocol, Scripts.Replace("\n    ", " ", StringComparison.Ordinal).Split('\n')
            .Select(static script => new[] { "EVAL", script, "1", "script" }));

    [Theory]
    [InlineData("return 'id:' .. 1798529177 * 1000000 + 123457", "\"id:1798529177123457\"")]
    [InlineData("return table.concat({1798529177 * 1000000 + 123457})", "\"1798529177123457\"")]
    [InlineData("return tostring(0 * -1)", "\"0\"")]
    [InlineData("return redis.error_reply(400 + 4)", "-404")]
    [InlineData("local t = {('a'):rep(2000):byte(1, -1)} for i = 1, 60 do table.concat(t) end return 1", "1")]
    public void A_whole_number_becomes_a_text_with_all_its_digits(string script, string answer)
    {
        using var client = new RespClient(synod.Port);
        Assert.Equal(answer, client.Ask("EVAL", script, "0"));
    }

    [Theory]
    [InlineData(@"cmsgpack.unpack, '\221\0\30\0\0' .. ('\144'):rep(30 * 65536)")]
    [InlineData("cjson.decode, '[' .. ('[[]],'):rep(400000) .. '1]'")]
    public void Decoding_stops_at_the_memory_limit(string call)
    {
        using var client = new RespClient(synod.Port);
        var script = $"local held = ('x'):rep(1e7 + 2 ^ 24) return (pcall({call}))";
        Assert.Contains("bytes of memory", client.Ask("EVAL", script, "0"), StringComparison.Ordinal);
    }

    [Fact]
    public void Databases_are_separate() => Compare("2", """
        FLUSHALL|SET k zero|SELECT 1|GET k|SET k one|MSET a 1 b 2|MGET k a|DBSIZE
        KEYS k*|SCAN 0 MATCH a COUNT 100|SELECT 15|RANDOMKEY
        EVAL return(redis.call('set',KEYS[1],KEYS[1])) 1 k|GET k|RANDOMKEY|MULTI
        APPEND k x|EXEC|FLUSHDB|DBSIZE|SELECT 0|GET k|KEYS *
        SET ÿÿÛsynod{1}k marked|KEYS ÿ*|KEYS ÿÿÛsynod*|DBSIZE|SELECT 1|GET k|DEL a b
        SELECT 0|FLUSHDB|RANDOMKEY|SELECT 1|GET k|RESET|GET k
        FLUSHALL|SELECT 1|DBSIZE|SELECT -1|SELECT 16
        """.Replace("{1}", "\u0001", StringComparison.Ordinal));

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void Transactions_take_scripts_and_commands_without_keys(string protocol) => Compare(protocol, """
        DEL t|MULTI|PING|INCR t|ECHO a|EVAL return(redis.call('incr',KEYS[1])) 1 t
        EVAL return(5) 0|PUBLISH c x|SELECT 0|UNWATCH
        EVALSHA ffffffffffffffffffffffffffffffffffffffff 1 t|EXEC|MULTI|PING|EXEC
        MULTI|ECHO|EXEC|WAIT 0 0|WAIT x 0|WAIT 0 -1
        EVAL_RO return(redis.call('get',KEYS[1])) 1 t|EVAL_RO return(redis.call('del',KEYS[1])) 1 t|GET t
        """);

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void Subscriptions_are_confirmed_as_in_Redis(string protocol) => Compare(protocol, """
        UNSUBSCRIBE|SUBSCRIBE a|SUBSCRIBE a|PSUBSCRIBE b*|SSUBSCRIBE a|PING|PING x|GET none
        PUBSUB NUMPAT|PUBSUB CHANNELS|PUBSUB NUMSUB a b
        PUBSUB SHARDCHANNELS|UNSUBSCRIBE x|UNSUBSCRIBE|PUNSUBSCRIBE b*|SUNSUBSCRIBE
        GET none|SUBSCRIBE a|RESET|PUBLISH a x|PUBLISH a
        """);

    private void Compare(string protocol, string commands) =>
        Compare(protocol, commands.Split('|', '\n').Select(static command => command.Split(' ')));

    /// <summary>Errors count as equal, because Redis adds the place in the script.</summary>
    private void Compare(string protocol, IEnumerable<string[]> commands)
    {
        using var ours = new RespClient(synod.Port);
        using var theirs = new RespClient(redis.Port);
        _ = (ours.Ask("HELLO", protocol), theirs.Ask("HELLO", protocol));
        var differences = commands.Select(
            command => (Command: string.Join(' ', command), Redis: theirs.Ask(command), Synod: ours.Ask(command)))
            .Where(static each => each.Redis != each.Synod && (each.Redis[0], each.Synod[0]) != ('-', '-')).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }
}
