using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Scripts;

/// <summary>
/// Each library function gets all combinations of some arguments, in Synod and in a real redis-server. A call that
/// succeeds there must have the same results here.
/// </summary>
[Trait("Category", "System")]
public sealed class ConversionTests(RedisUnderTest synod, RealRedis redis)
    : IClassFixture<RedisUnderTest>, IClassFixture<RealRedis>
{
    /// <summary>
    /// The letters of a form, and their arguments. Those of i fit an int, because C does not define other conversions.
    /// </summary>
    private static readonly Dictionary<char, string[]> Arguments = new()
    {
        ['n'] = ("0|7|-3|4/2|2.5|-0.75|1e100|1/0|'99'|'100'|'0'|'0.0'|' 5 '|'-2.5'|'1e2'|'0x1F'|'inf'|'-inf'|"
            + "'+Infinity'|'nan'|''|'x'|nil|true|{}").Split('|'),
        ['i'] = "0|1|4/2|2.9|-1.5|9|'2'|'3.7'|'-2'|' 1e0 '|'0x2'|'x'|nil|false".Split('|'),
        ['s'] = "'ab2.5c2'|''|'2'|1225|4/2|2.5|1e100|nil|true|{}".Split('|'),
        ['t'] = "{}|{5,4/2,'x',2.5}|{'10','9','1'}|{3,1/2,2}".Split('|'),
        ['b'] = "10|'10'|10.5|16|'16'|4/2|36|1|nil|'x'".Split('|'),
        ['u'] = "'ff'|'0x1f'|' 101 '|'1.5'|'1e1'|'inf'|''|'z'|101|20/2|1.5|nil|true".Split('|'),
    };

    /// <summary>The functions, and their arguments. X repeats the argument before it.</summary>
    private static readonly (string Functions, string Forms)[] Calls =
    [
        ("math.abs math.acos math.asin math.atan math.ceil math.cos math.deg math.exp math.floor math.log math.log10 "
            + "math.modf math.rad math.sin math.sqrt math.tan math.max math.min tonumber tostring type", "n"),
        ("math.max math.min math.pow math.fmod math.mod math.atan2 rawequal", "n n"),
        ("math.cosh math.sinh math.tanh math.frexp", "n"),
        ("math.ldexp", "n i"),
        ("table.foreach table.foreachi", "t tostring|t s"),
        ("table.setn", "t"),
        ("math.max math.min", "5 n '7'"),
        ("math.random", "i X"),
        ("tonumber", "u b"),
        ("select", "i 'a' 'b' 'c'"),
        ("unpack", "t i i"),
        ("rawget", "t i"),
        ("string.len string.lower string.upper string.reverse redis.sha1hex cjson.decode cmsgpack.unpack", "s"),
        ("string.sub string.byte", "s i i"),
        ("string.rep", "s i"),
        ("string.char", "i i"),
        ("string.find string.match", "s s i"),
        ("string.find", "s s 1 true"),
        ("string.gmatch string.gfind", "s s"),
        ("string.gsub", "s s s|1222 2 s i|s s tostring|1222 2 tostring i|'a' 'a' function()return(4/2)end"),
        ("string.format", "s|'%s' n|'%5.2s' n|'%q' n|'%.2f' n|'%g' n|'%e' n"),
        ("string.format", "'%d' i|'%3i' i|'%x' i|'%u' i|'%s%d%g' s i n"),
        ("table.concat", "t s|t ',' i i"),
        ("table.insert", "t i 'v'|t s"),
        ("table.remove", "t i"),
        ("table.sort table.getn cjson.encode cmsgpack.pack", "t"),
        ("table.maxn", "t|s|{1,[7.5]=1,[-9]=1,['9']=1}"),
        ("cjson.encode cmsgpack.pack", "s"),
        ("bit.tobit bit.bnot bit.bswap bit.tohex", "n"),
        ("bit.band bit.bor bit.bxor bit.lshift bit.rshift bit.arshift bit.rol bit.ror bit.tohex", "n i"),
        ("struct.pack", "'>i2' i|'B' i|'d' n|'s' s|'c0' s|'c2' s"),
        ("struct.unpack", "'c1' s i"),
        ("struct.size", "'i2d'"),
    ];

    [Fact]
    public void Every_function_converts_its_arguments_as_in_Redis()
    {
        using var ours = new RespClient(synod.Port);
        using var theirs = new RespClient(redis.Port);
        var calls =
            from entry in Calls
            from function in entry.Functions.Split(' ')
            from form in entry.Forms.Split('|')
            from arguments in Combine(form.Split(' '))
            select $"{function}, {string.Join(", ", arguments)}";
        var differences = new List<string>();
        foreach (var chunk in calls.Chunk(100))
        {
            var script = ScriptOf(chunk);
            var (expected, actual) = (Results(theirs, script), Results(ours, script));
            Assert.Equal((chunk.Length, chunk.Length), (expected.Length, actual.Length));
            differences.AddRange(chunk.Zip(expected, actual)
                .Where(static each => each.Second != each.Third && !MayAccept(each.First, each.Second))
                .Select(static each => $"{each.First}: Redis {each.Second}, Synod {each.Third}"));
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    [Fact]
    public void Every_function_of_the_libraries_is_compared()
    {
        const string List = """
            local names = {}
            for _, library in ipairs{'math', 'string', 'table', 'bit', 'struct'} do
                for name, value in pairs(_G[library]) do
                    if type(value) == 'function' then names[#names + 1] = library .. '.' .. name end
                end
            end
            return table.concat(names, ' ')
            """;
        using var ours = new RespClient(synod.Port);
        using var theirs = new RespClient(redis.Port);
        var compared = Calls.SelectMany(static entry => entry.Functions.Split(' ')).Append("math.randomseed");
        Assert.All(
            theirs.Ask("EVAL", List, "0").Trim('"').Split(' ').Except(compared),
            name => Assert.Equal("\"nil\"", ours.Ask("EVAL", $"return type({name})", "0")));
    }

    [Theory]
    [InlineData("return math.max(ARGV[1], ARGV[2])", "100")]
    [InlineData("return math.min(ARGV[1], 5)", "5")]
    [InlineData("local n = 0 for i = ARGV[1], ARGV[2] do n = n + i end return n", "199")]
    [InlineData("math.randomseed('1.5') return 1", "1")]
    [InlineData(
        "local x = math.floor(ARGV[3])", "-ERR user_script:1: bad argument #1 to 'floor' (number expected, got nil)")]
    public void The_arguments_of_a_script_count_as_numbers(string script, string answer)
    {
        using var client = new RespClient(synod.Port);
        Assert.Equal(answer, client.Ask("EVAL", script, "0", "99", "100").Split(" script: ")[0]);
    }

    [Fact]
    public void A_script_sees_the_version_that_the_server_reports()
    {
        using var client = new RespClient(synod.Port);
        Assert.Equal(
            $"[\"7.0.15\", {0x07_00_0f}]",
            client.Ask("EVAL", "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", "0"));
    }

    /// <summary>The releases of Synod take these arguments, which Redis refuses. Scripts may rely on that.</summary>
    private static bool MayAccept(string call, string expected) => expected == "error" && call.Split(", ") is
        ["string.format", "'%s'" or "'%5.2s'" or "'%q'" or "'%s%d%g'", ..]
        or ["bit.tohex", _, "nil" or "false"] or ["struct.unpack" or "string.gsub", .., "false"]
        or ["string.rep", "''", _];

    private static IEnumerable<string[]> Combine(string[] form) => form.Length == 0 ? [[]] :
        from start in Combine(form[..^1])
        from last in form[^1] switch
        {
            "X" => [start[^1]],
            [var letter] when Arguments.TryGetValue(letter, out var values) => values,
            var literal => [literal],
        }
        select (string[])[.. start, last];

    private static string[] Results(RespClient client, string script)
    {
        var answer = client.Ask("EVAL", script, "0");
        Assert.StartsWith("\"", answer, StringComparison.Ordinal);
        return answer[1..^1].Split("##");
    }

    /// <summary>Shows the results of each call, and a table in its first argument afterwards.</summary>
    private static string ScriptOf(string[] calls) => """
        local function show(value)
            if type(value) == 'function' then value = value() end
            if type(value) == 'number' then
                return value ~= value and 'nan' or value == 0 and '0' or string.format('%.12g', value)
            end
            if type(value) ~= 'table' then return type(value) .. ':' .. tostring(value):gsub('table: .*', '') end
            local text = ''
            for i = -2, 10 do text = text .. (value[i] and i .. '=' .. show(value[i]) .. ' ' or '') end
            return '{' .. text .. '}'
        end
        local function try(f, ...)
            local first = ...
            local is_done, a, b, c = pcall(f, ...)
            if not is_done then return 'error' end
            return show(a) .. ' ' .. show(b) .. ' ' .. show(c) .. (type(first) == 'table' and show(first) or '')
        end
        """ + $"\nreturn table.concat({{ try({string.Join("), try(", calls)}) }}, '##')";
}
