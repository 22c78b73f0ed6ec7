using System.Text.RegularExpressions;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

/// <summary>Scripts have the same results as in a real redis-server, and the same errors.</summary>
[Trait("Category", "System")]
public sealed class LanguageTests(RedisUnderTest synod, RealRedis redis)
    : IClassFixture<RedisUnderTest>, IClassFixture<RealRedis>
{
    /// <summary>An indented line continues its script.</summary>
    private const string Scripts = """
        local a, b, c = (function() return 1, 2, 3 end)() a, b = b, a local d, e = (unpack{7, 8}) return {a, b, c, d, e}
        local t, i = {}, 1 i, t[i], t.x = 2, 'one', 'x', error return {i, t[1], t[2], t.x}
        local r = {} for i = 1, 3 do local j = i r[i] = function() j = j + 1 return i * 10 + j end end
            return {r[1](), r[1](), r[3]()}
        local n, r = 0, {} repeat local m = n n = n + 1 r[n] = function() return m end until m == 2
            return {r[1](), r[3]()}
        local r = {} for i = 10, 1, -3 do while true do local x = i if x then break end end r[#r + 1] = i end return r
        local s = '' for i = 0, 1, 0.1 do s = s .. i .. ' ' end for i = 1, 0 do s = 'no' end return s
        local function f(n, sum) if n == 0 then return sum end return f(n - 1, sum + n) end return f(100000, 0)
        local function f(n) return n == 0 and 0 or 1 + f(n - 1) end return f(15000)
        local function f(a, ...) local t = {...} return select('#', ...), #t, a, ... end return {f(1, 2, nil, 4)}
        local function f(...) return arg.n, arg[2] end local goto = '\.\65\t' return {goto, f(1, 'b', nil)}
        local t = {n = 1, m = {}} function t:add(x) self.n = self.n + x return self end function t.m.f() return 5 end
            return {t:add(2):add'3'.n, t.m.f{}}
        local t = {1, 2, nil, 4} local u = {} u[1] = 1 u[2] = 2 u[4] = 4 return {#t, #u, #{nil, nil, 3}, #{n = 1}}
        local t = {a = 1, b = 2, 3, 4} local n = 0 for k, v in pairs(t) do t[k] = nil n = n + v end return {n, next(t)}
        return {[1] = 'a', 'b', [[
            c]], [==[]]]==], 0x10, 1e2, .5 * 4, 2 ^ -1 * 4, 2 ^ 3 ^ 2, not nil == true, 1 / -(0) < 0, 'a' < 'B'}
        local m = {__index = function(_, k) return k .. '!' end, __add = function() return 1 end,
            __concat = function() return 'c' end, __call = function(_, x) return x end, __unm = function() return 9 end,
            __eq = function() return true end, __lt = function() return true end,
            __tostring = function() return 's' end}
            local a, b = setmetatable({}, m), setmetatable({}, m)
            return {a.x, a + 2, 1 .. 2 .. a, a(7), -a, a == b, a < b, a <= b, tostring(a), getmetatable(a) == m}
        local u = {} local t = setmetatable({}, {__newindex = u, __index = {z = 3}}) t.x = 1 rawset(t, 'y', 2)
            return {u.x, t.y, t.z, rawget(t, 'x')}
        redis.call('set', KEYS[1], 'a') local ok, e = pcall(redis.call, 'incr', KEYS[1]) return {type(e), e}
        redis.call('set', KEYS[1], 'a') return {xpcall(function() redis.call('incr', KEYS[1]) end, type)}
        redis.call('set', KEYS[1], 'a')
            redis.call('lpush', KEYS[1], 1)
        return {redis.call('ping'), redis.call('echo', 1), redis.error_reply('a'), redis.error_reply('-B c'),
            redis.status_reply(1), {verbatim_string = {format = 'txt', string = 'a'}}, 1e100, -2.9}
        return {select(2, pcall(error)) == nil, select(2, pcall(error, {1})), select(2, pcall(error, 'a', 2)),
            select(2, pcall(function() error('b', 0) end)), select(2, pcall(assert, false)), select(-1, 1, 2)}
        return {loadstring('return 1 + ...')(2), select(2, loadstring('x =')), select(2, pcall(loadstring'error(1)'))}
        math.randomseed(42) return {math.random(1000000), math.random(-5, 5), tostring(math.random())}
        return {tonumber('inf') .. '', tonumber('0x1p4'), tonumber('z', 36), tonumber('1e') or 0, tonumber(' 1 ')}
        return string.format('%5.0f|%.1f|%.2f|%-8.3e|%+g|%#x|%05d|%.3d|%G|%#.3g|%10.4s|%q|%o', 2.5, 0.25, 1.005, 1234.5,
            1e-5, 255, -42, 7, 1e-20, 1, 'abcdef', 'a\n"\0\r', 8)
        return {(('abc'):gsub('%w*', '-')), (('a,b,,c'):gsub('[^,]*', '<%0>')), (('abc'):gsub('()b', '%1%%%.')),
            ('f(a(b)c)'):match('%b()'), ('THE (quick) fox'):find('%f[%l]%a+'), ('abab'):match('^(ab)%1$'),
            ('a-]'):match('[%]-]+'), ('  a b '):match('^%s*(.-)%s*$'), ('a.b'):find('.', 1, true)}
        local r = {} for k, v in ('a=1, b=2'):gmatch('(%w+)=(%w+)') do r[#r + 1] = v .. k end
            for w in ('ab c'):gmatch('%a*') do r[#r + 1] = w end return r
        return {cmsgpack.unpack_one(cmsgpack.pack(1, 'a'), 0)}
        return {cjson.encode(cjson.decode('[1e2, -0.5, 0x10, {"a": null}]')), select(2, pcall(cjson.decode, '[1,]'))}
        return {redis.call('echo', 0 / 0), {double = 0 / 0}}
        local t = {} local u = t local function f() t = {} return 1 end t.x = f() return {u.x or 0, t.x or 0}
        local t, n = {}, 1 local function f() n = n + 1 return 7 end t[n] = f() return {t[1] or 0, t[2] or 0}
        local a, t = 1, {5} local function f() a, t = a * 2, {a} return 1 end
            return {a + f(), (a) - f(), a < 4 + f(), a .. f(), t[f()], -a + f(), (a or 0) + f()}
        local t return t.x
        local t = {} t.a.b = 1
        local t = {} return t.f()
        local t = {} return t:g()
        local t = {} local function f() return t + 1 end f()
        local t = {} return 'a' .. t[1] .. 'b'
        return 1 < 'a'
        return {} < {}
        return #5
        local t = {} t[nil] = 1
        for i = 1, 'x' do end
        for k in 5 do end
        return ('a'):rep()
        return table.concat({{}})
        return ('a'):find('[a')
        return ('a'):gsub('.', '%2')
        return {('a'):gsub('^%', '', 0)}
        return {pcall(function() for a in error, 'x' do end end), pcall(string.gsub, 'a', '.', error)}
        return unknown.field
        unknown = 1
        redis.call = nil
        setmetatable(_G, nil)
        getmetatable('').__index = nil
        error({err = 'MINE own'})
        error()
        redis.call()
        redis.call('get', {})
        redis.sha1hex()
        local function f() return 1 + f() end f()
        return 1 +
        if true then
            return 1
        x x
        f() = 1
        return 'a
        return 1x
        break
        local function f() return ... end
        #!other
            return 1
        #!lua flags=what
            return 1
        #!lua flags=no-writes
            return redis.call('del', KEYS[1])
        """;

    private static readonly string[] Atoms =
        "0 1 2 7 -3 0.5 2.5 1e100 1e-7 0x10 '10' '0x1F' '1e2' 1/3 123456.789 x 'a' '' nil true t".Split(' ');

    private static readonly string[] Operators = "+ - * / % ^ .. .. + * < <= >= == ~= and or".Split(' ');

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void Statements_and_errors_are_those_of_Redis(string protocol) =>
        Compare(Regex.Split(Scripts, @"\n(?! )"), protocol);

    [Fact]
    public void Random_expressions_have_the_values_and_errors_of_Redis()
    {
        var random = new Random(1);
        Compare(Enumerable.Range(0, 1000).Select(_ => $$"""
            local x, t = 4, {} local value = {{Expression(3)}}
            return type(value) == 'number' and string.format('%.17g', value) or type(value) == 'table' or value
            """));

        string Expression(int depth) => depth == 0 ? Atoms[random.Next(random.Next(20) == 0 ? Atoms.Length : 16)]
            : random.Next(8) == 0 ? $"{random.GetItems(["- ", "- ", "not ", "#"], 1)[0]}({Expression(depth - 1)})"
            : string.Join(
                ' ', Expression(depth - 1), Operators[random.Next(Operators.Length)],
                random.Next(2) == 0 ? Expression(random.Next(depth)) : $"({Expression(random.Next(depth))})");
    }

    [Fact]
    public void Random_numbers_are_formatted_as_in_Redis() => Compare(Enumerable.Range(0, 20).Select(seed => $$"""
        math.randomseed({{seed}}) local r = {}
        for i = 1, 100 do
            local x = i % 2 == 0 and math.random(-999, 999) / 2 ^ math.random(0, 9)
                or math.ldexp(math.random(), math.random(-90, 90))
            r[i] = string.format('%.' .. math.random(0, 20) .. ({'e', 'f', 'g'})[math.random(3)], x)
        end
        return r
        """));

    [Fact]
    public void Random_patterns_match_as_in_Redis() => Compare(Enumerable.Range(0, 600).Select(static seed =>
    {
        var random = new Random(seed);
        var items = "a b . %d %A [ab] [^a-b] a* .- b+ %d? .* (a) (.-) (%w*) () %1 ^ $ %bab %f[b] -".Split(' ');
        var pattern = string.Concat(random.GetItems(items, random.Next(1, 5)));
        return $$"""
            local s, p, all = '{{new string(random.GetItems<char>("aab1-", random.Next(8)))}}', '{{pattern}}', {}
            for x in s:gmatch(p) do all[#all + 1] = x end
            return {all, {s:find(p, {{random.Next(-2, 3)}})}, {s:gsub(p, '<%0%1>')} }
            """;
    }));

    [Fact]
    public void Random_changes_of_a_table_give_the_lengths_of_Redis() =>
        Compare(Enumerable.Range(0, 100).Select(static seed => $$"""
            math.randomseed({{seed}}) local t, r = {}, {}
            for i = 1, 12 do t[math.random(12)] = i r[i] = #t end
            return r
            """));

    /// <summary>The manual lists these additions. Redis has other results, or cannot run the scripts.</summary>
    [Theory]
    [InlineData(@"'\x41\u{e4}\z  b' == 'A\195\164b', table.pack(1, nil).n, math.log(8, 2)", "true 2 3")]
    [InlineData("unknown, (function() local n <const> = 5 return n end)()", "nil 5")]
    [InlineData("redis.call('incrby', KEYS[1], '9007199254740993'), redis.call('del', KEYS[1])", "9007199254740993 1")]
    public void A_script_can_use_the_additions_of_Synod(string expressions, string texts)
    {
        using var client = new RespClient(synod.Port);
        var script = $"local t = table.pack({expressions}) for i = 1, t.n do t[i] = tostring(t[i]) end "
            + "return table.concat(t, ' ')";
        Assert.Equal($"\"{texts}\"", client.Ask("EVAL", script, "1", "old"));
    }

    /// <summary>Synod shows no sign for NaN and zero.</summary>
    private static string WithoutSigns(string answer) => Regex.Replace(answer, @"-(nan|0(?!\.))", "$1");

    private void Compare(IEnumerable<string> scripts, string protocol = "2")
    {
        using var ours = new RespClient(synod.Port);
        using var theirs = new RespClient(redis.Port);
        _ = (ours.Ask("HELLO", protocol), theirs.Ask("HELLO", protocol));
        var differences = scripts
            .Select(script =>
                (script, Redis: theirs.Ask("EVAL", script, "1", "k"), Synod: ours.Ask("EVAL", script, "1", "k")))
            .Where(static each => WithoutSigns(each.Redis) != WithoutSigns(each.Synod))
            .Select(static each => $"{each.script}\n  redis: {each.Redis}\n  synod: {each.Synod}").ToList();
        Assert.True(differences.Count == 0, $"{differences.Count} differ\n{string.Join('\n', differences.Take(20))}");
    }
}
