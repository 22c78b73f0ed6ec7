using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Tests.Changes;

namespace Synod.Api.Redis.Tests.Scripts;

/// <summary>Every script ends at a limit that counts its work, and none can end the process.</summary>
public sealed class ScriptLimitTests
{
    private const string Deep = "local t = {} for i = 1, 5000 do t = {t} end ";

    private const string Line = ", on @user_script:1";

    private readonly Edit _edit = new();

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("string.find(string.rep('a', 160), '.-.-.-.-x')")]
    [InlineData("string.gsub(('a'):rep(1e5), 'a*b', '')")]
    [InlineData("local p = '[' .. ('b'):rep(1e5) .. ']' while true do ('a'):find(p) end")]
    [InlineData("('a'):rep(1e6):find(('.'):rep(1e6))")]
    [InlineData("for _ in ('('):rep(1e6):gmatch('%b()') do end")]
    [InlineData("('a'):rep(4e6):find(('a'):rep(2e6) .. 'ba', 1, true)")]
    [InlineData("local t = {} for i = 1, 14 do t = {t, t, t, t, t, t} end cmsgpack.pack(t)")]
    [InlineData("local t = {} for i = 1, 1e4 do t[i] = '' end while true do table.concat(t) end")]
    [InlineData("local t = {} for i = 1, 1e4 do t[i] = -i end while true do table.sort(t) end")]
    [InlineData("struct.size((' '):rep(1e7))")]
    [InlineData("table.insert({}, -1e15, 1)")]
    [InlineData("local s = ('1'):rep(1e6) while true do tonumber(s) end")]
    [InlineData("local s, t = ('a'):rep(1e6), {b = 1} while true do t[s] = nil end")]
    [InlineData("while true do pcall(error) end")]
    [InlineData("local function f() return f() end f()")]
    public void Work_ends_at_its_limit_also_inside_a_library(string script) =>
        Assert.Equal("-" + WorkBudget.Exceeded + Line, _edit.Evaluate($"pcall(function() {script} end)"));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("local s = ('x'):rep(1e6) local t = {} for i = 1, 20 do t[i] = s:rep(1) end")]
    [InlineData("local s = ('x'):rep(1e6) local t = {} for i = 1, 20 do t[i] = (s .. i):gmatch('.') end")]
    [InlineData("local s, f = ('x'):rep(1e6) for i = 1, 20 do local u = {f, s:rep(1)} f = function() return u end end")]
    [InlineData("local s = ('x'):rep(1e6) local function f() return s:rep(1) == f() end f()")]
    [InlineData("local s = ('x'):rep(1e6) local function f(c) return c == 'a' and s or ('ab'):gsub('.', f) end f()")]
    [InlineData("local s, t = ('x'):rep(1e6), {} for i = 1, 20 do t[i] = s end table.concat(t)")]
    [InlineData("local s, t = ('x'):rep(1e6), {} for i = 1, 20 do t[i] = s end cjson.encode(t)")]
    [InlineData("local s, a = ('x'):rep(1e6), ('a'):rep(1e4) while true do s = s .. a end")]
    [InlineData("local s, a = ('x'):rep(1e6), ('a'):rep(1e4) while true do s = a .. s end")]
    [InlineData("local t = {} for i = 1, 20 do t[i] = ('x'):rep(1e6):sub(2) end")]
    [InlineData("struct.pack('c0c0', half, half)")]
    [InlineData("string.byte(('x'):rep(4e6), 1, -1)")]
    public void Memory_ends_at_its_limit_wherever_a_script_keeps_it(string script) => Assert.Equal(
        "-ERR the script was stopped at 33554432 bytes of memory; nothing was changed" + Line,
        _edit.Evaluate($"local half = ('x'):rep(2 ^ 24) pcall(function() {script} end)"));

    [Theory]
    [InlineData("struct.unpack, 's', s")]
    [InlineData("string.format, s")]
    [InlineData("string.match, 'a', '[' .. s")]
    [InlineData("cjson.decode, s")]
    public void A_call_that_fails_counts_the_text_that_it_has_read(string call)
    {
        const string Start = "local s = '%' .. ('0'):rep(1e6) local arguments = {";
        _edit.Evaluate($"{Start}{call}}}");
        var before = _edit.Steps;
        Assert.Equal("$-1", _edit.Evaluate($"{Start}{call}}} return (pcall(unpack(arguments)))"));
        Assert.InRange(_edit.Steps - before, 1_000_000 / WorkBudget.CopiedBytesPerStep, WorkBudget.StepsMax);
    }

    [Fact]
    public void Garbage_does_not_count_as_memory() => Assert.Equal(
        ":50000", _edit.Evaluate("local s = '' for i = 1, 5000 do s = '0123456789' .. s end return #s"));

    [Theory]
    [InlineData("local a = ('a'):rep(50) for i = 1, 1e5 do s = s .. a end return #s:upper()", ":5002000")]
    [InlineData("local a = s .. 'a' local b, c = a .. 1, a .. 2 return (b .. c):gsub('x', '') .. a:sub(-2)", "a1a2xa")]
    [InlineData("local a = s .. 'a' return ({[a] = 7})[s:upper():lower() .. 'a']", ":7")]
    [InlineData("return s .. 'a' == s .. 'a' and s .. 'a' < s .. 'b' and s .. '' == s and type(s .. 1)", "string")]
    public void A_string_grows_without_copies_and_behaves_like_any_other(string script, string end) =>
        Assert.EndsWith(end, _edit.Evaluate("local s = ('x'):rep(2000) " + script), StringComparison.Ordinal);

    [Theory]
    [InlineData("for i = 1, 1e4 do s = 'left' .. s end return #s", 240_000)]
    [InlineData("for i = 1, 1e4 do s = '(' .. s .. ')' end return #s", 220_000)]
    [InlineData("while s ~= '' do n, s = n + s:sub(1, 1):len(), s:sub(11) end return n", 20_000)]
    [InlineData("while s:byte(-1) do n, s = n + 1, s:sub(1, -11) end return n", 20_000)]
    [InlineData("while s:len() > 0 do n, s = n + 1, s:sub(s:find(',', 1, true) + 1) end return n", 20_000)]
    [InlineData("while #s > 0 do n, s = n + 1, s:sub(#s:match('^%d+,') + 1) end return n", 20_000)]
    [InlineData("for i = 1, 1e4 do s = s:sub(11) .. s:sub(1, 10) end return #s", 200_000)]
    public void A_loop_can_change_the_ends_of_a_long_string(string script, int result) =>
        Assert.Equal($":{result}", _edit.Evaluate("local n, s = 0, ('123456789,'):rep(2e4) " + script));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(2000, "s = s:sub(1, 1e5) .. 'x' .. s:sub(1e5 + 2)")]
    [InlineData(2000, "local at = i * 7919 % 199999 + 1 s = s:sub(1, at - 1) .. 'x' .. s:sub(at + 1)")]
    [InlineData(1500, "s = s:sub(1, i * 97) .. 'x' .. s:sub(i * 97 + 2) assert(s:find('x', 1, true) == 98)")]
    [InlineData(2500, "s = s .. 'x' assert(s:match('^%d+') == '123456789')")]
    [InlineData(4000, "assert(#s:sub(1, 1e5) + #(s .. s) == 5e5)")]
    [InlineData(15_000, "assert(not s:find('none', 1, true))")]
    [InlineData(9000, "assert(s == copy)")]
    [InlineData(200_000, "assert(s == s and s < larger)")]
    [InlineData(1_000_000, "seen[s] = i")]
    [InlineData(40, "assert(not s:find('129', 1, true))")]
    [InlineData(20, "assert(s:match('^[%d,]*$'))")]
    [InlineData(13, "assert(#s:match('^%s*(.-)%s*$') == #s)")]
    [InlineData(12, "for word in s:gmatch('[^,]+') do end")]
    [InlineData(12, "assert(not s:find('[xyz]'))")]
    [InlineData(500, "string.rep('abcdefghij', 2e4)")]
    [InlineData(750, "assert(#string.format('%s:%d', s, i) > #s)")]
    [InlineData(120, "assert(#string.format('%q', s) == #s + 2)")]
    public void A_loop_over_a_long_string_has_room_for_so_many_rounds(int rounds, string body) => Assert.Equal(
        ":1", _edit.Evaluate($$"""
            local s, seen = ('123456789,'):rep(2e4), {}
            local copy, larger = s:upper(), s:gsub('1', '2', 1)
            for i = 1, {{rounds}} do {{body}} end
            return 1
            """));

    /// <summary>The release also ends a script after 2,000,000 instructions, on a machine of any speed.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1_000_000, "t[i] = i")]
    [InlineData(1_000_000, "t[key] = i")]
    [InlineData(600_000, "t[i] = 'word'")]
    [InlineData(700_000, "local first = KEYS[1]")]
    [InlineData(400_000, "t[#t + 1] = i")]
    [InlineData(25_000, "assert(not pcall(error, 'x'))")]
    [InlineData(10_000, "assert(not pcall(redis.call, 'incrby', KEYS[1], 'x'))")]
    public void A_short_loop_has_room_for_so_many_rounds(int rounds, string body) => Assert.Equal(
        ":1", _edit.Evaluate($"local t, key = {{}}, 'user:' .. 12345 for i = 1, {rounds} do {body} end return 1"));

    [Fact]
    public void A_format_with_long_strings_equals_their_concatenation() => Assert.Equal(":1", _edit.Evaluate("""
        local s = ('ab'):rep(600)
        return string.format('<%s%9s|%d%.3s%s', s, s, 7, s, s) == table.concat({'<', s, s, '|7aba', s})
        """));

    [Fact]
    public void A_string_of_many_pieces_can_be_read_byte_by_byte() => Assert.Equal(":1", _edit.Evaluate("""
        local s, piece = '', ('x'):rep(200)
        for i = 1, 500 do s = s .. piece end
        for i = 1, #s do assert(s:byte(i) == 120) end
        return 1
        """));

    [Fact]
    public void A_string_that_doubles_ends_at_the_limit_of_memory() => Assert.Contains(
        "bytes of memory", _edit.Evaluate("local s = 'x' for i = 1, 40 do s = s .. s end"), StringComparison.Ordinal);

    [Fact]
    public void A_copy_has_the_price_of_its_bytes()
    {
        _edit.Evaluate("for i = 1, 10 do string.rep('x', 6e4) end");
        Assert.InRange(_edit.Steps, 30_000, 32_000);
    }

    /// <summary>Two long strings share one buffer for their searches, and the garbage forces measurements.</summary>
    [Fact]
    public void Searches_in_long_strings_of_pieces_equal_those_in_their_copies() =>
        Assert.Equal(":1", _edit.Evaluate("""
        local function same(...) return table.concat({...}, '|') end
        local base, seen = {('abc,'):rep(2e4), ('12;'):rep(2e4)}, {}
        for round = 1, 150 do
          local whole = base[round % 2 + 1]
          local at, mark = math.random(2000, #whole - 2000), '<' .. round .. '>'
          local s = whole:sub(2, at) .. mark .. whole:sub(at + 1)
          local c = table.concat({whole:sub(2, at), mark, whole:sub(at + 1)})
          assert(same(s:find('<(%d+)>()')) == same(at, at + #mark - 1, round, at + #mark))
          assert(same(s:match('>(..)', at - 9)) == same(c:match('>(..)', at - 9)))
          local part, copy = s:sub(at - 700, at + 700), c:sub(at - 700, at + 700)
          seen[part] = round
          assert(seen[copy] == round and not s:find('<', at + 1, true) and s == c)
        end
        return 1
        """));

    /// <summary>The result of <c>table.concat</c> is always a copy.</summary>
    [Theory]
    [InlineData(500, 3000)]
    [InlineData(9000, 150)]
    public void Strings_that_share_their_bytes_equal_their_copies(int numbers, int rounds) =>
        Assert.Equal(":1", _edit.Evaluate($"local numbers, rounds = {numbers}, {rounds} " + """
        local function copy(...) return table.concat({...}) end
        local r, shared, copies = math.random, {}, {}
        for i = 1, numbers do shared[1] = (shared[1] or '') .. i .. ',' end
        copies[1] = copy(shared[1])
        for round = 1, rounds do
          local i, x, y = r(math.max(1, #shared - 2), #shared), r(999), ('ab'):rep(r(0, 9)) .. round
          local s, c, first, last = shared[i], copies[i], r(20), -r(20)
          local way = #c < 1500 and r(3) or r(7)
          if way == 1 then s, c = s .. x .. y, copy(c, x, y)
          elseif way == 2 then s, c = x .. y .. s, copy(x, y, c)
          elseif way == 3 then s, c = y .. s .. x, copy(y, c, x)
          elseif way == 7 then
            local at = r(#c)
            s, c = s:sub(1, at) .. y .. s:sub(at + first), copy(c:sub(1, at), y, c:sub(at + first))
          else
            first, last = way == 4 and 1 or first, way == 5 and -1 or last
            s, c = s:sub(first, last), copy(c:sub(first, last))
          end
          local at, count = r(-80, 80), r(0, 60)
          assert(#s == #c and s:sub(at, at + count) == c:sub(at, at + count) and s:byte(at) == c:byte(at))
          if r(5) == 1 then
            local pattern = ({'%f[%d]()(%d)', ',', '^.'})[r(3)]
            assert(copy(s:find(pattern, at)) == copy(c:find(pattern, at)))
            assert(copy(s:find(pattern)) == copy(c:find(pattern)) and s == c)
          end
          shared[#shared + 1], copies[#copies + 1] = s, c
        end
        return 1
        """));

    [Fact]
    public void A_short_part_does_not_keep_the_memory_of_its_string() => Assert.Equal(":40", _edit.Evaluate(
        "local t = {} for i = 1, 40 do t[i] = ('x'):rep(1e6):sub(-2000) end return #t"));

    [Theory]
    [InlineData("pcall(redis.call, 'get', 'other')", "called with, not 'other', on @user_script:2")]
    [InlineData("redis.call('nope')", "-ERR Unknown Redis command called from script: 'nope', on @user_script:2")]
    public void A_refusal_names_its_cause_and_its_line(string script, string end) =>
        Assert.EndsWith(end, _edit.Evaluate("\n" + script), StringComparison.Ordinal);

    [Fact]
    public void An_unknown_global_is_nil() => Assert.Equal(":7", _edit.Evaluate("return x or 7"));

    /// <summary>The limits of nesting fit a thread with 1 MiB of stack. A smaller one refuses the script.</summary>
    [Theory]
    [InlineData("local function f() assert(pcall(f)) end f()", "C stack overflow")]
    [InlineData("local function f() ('a'):gsub('.', f) end f()", "C stack overflow")]
    [InlineData("local function f() table.sort({1, 2}, f) end f()", "C stack overflow")]
    [InlineData("return setmetatable({}, {__index = function(t, k) return t[k] end}).x", "C stack overflow")]
    [InlineData("assert(loadstring(('('):rep(1e4) .. 1))", "too many syntax levels")]
    [InlineData("assert(loadstring('return ' .. ('{'):rep(1e4)))", "too many syntax levels")]
    [InlineData("assert(loadstring(('local function f() '):rep(1e3)))", "too many syntax levels")]
    [InlineData("('a'):rep(1e4):find(('a?'):rep(1e4))", "pattern too complex")]
    [InlineData("cjson.decode(('['):rep(1e5))", "too many nested")]
    [InlineData("cmsgpack.unpack(('\\145'):rep(1e5))", "Bad data format")]
    [InlineData(Deep + "cjson.encode_max_depth(1e6) cjson.encode(t)", "excessive nesting")]
    [InlineData(Deep + "return t", "too large or too deep")]
    public void Nesting_ends_with_an_error(string script, string error)
    {
        Assert.Contains(error, OnThread(1 << 20), StringComparison.Ordinal);
        Assert.Matches($"{error}|nested too deeply", OnThread(160 << 10));

        string OnThread(int stackBytes)
        {
            var answer = "";
            var thread = new Thread(() => answer = _edit.Evaluate(script), stackBytes);
            thread.Start();
            thread.Join();
            return answer;
        }
    }

    [Fact]
    public void A_script_with_too_many_tokens_is_refused() => Assert.StartsWith(
        "-ERR a script can have 250000 tokens", _edit.Evaluate(new string(';', 1 << 20)), StringComparison.Ordinal);

    [Fact]
    public void A_script_has_the_same_result_and_work_in_each_run()
    {
        const string Script = """
            local t, r = {}, {math.random(1e6), tostring({}), tostring(type)}
            for i = 1, 50 do t['k' .. i], t[{}] = i, -i end
            for _, value in pairs(t) do r[#r + 1] = value end
            return r
            """;
        var first = (_edit.Evaluate(Script), _edit.Steps);
        Assert.StartsWith("*103", first.Item1, StringComparison.Ordinal);
        Assert.Equal(first, (_edit.Evaluate(Script), _edit.Steps));
    }
}
