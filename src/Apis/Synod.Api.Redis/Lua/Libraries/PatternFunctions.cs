using System.Buffers;
using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The functions of the library <c>string</c> that search.</summary>
internal static class PatternFunctions
{
    private const int SearchSteps = 12;

    private static readonly SearchValues<char> Special = SearchValues.Create("^$*+?.([%-");

    /// <summary><c>string.find</c> and <c>string.match</c>.</summary>
    public static int Find(LuaCall call, bool returnsPlace)
    {
        var text = call[1].Reference is LazyString lazy ? lazy.Span : call.Text(1);
        var (lua, pattern) = (call.Lua, call.Text(2));
        var start = StartOf(call, text.Length);
        lua.Work.Spend(SearchSteps + (pattern.Length / 8));
        if (returnsPlace && (call[4].IsTrue || !pattern.AsSpan().ContainsAny(Special)))
        {
            return IndexOf(lua, text, pattern, start) is >= 0 and var index
                ? call.Return(index + 1, index + pattern.Length) : call.Return(default(LuaValue));
        }
        var anchor = pattern.StartsWith('^') ? 1 : 0;
        var matcher = new PatternMatcher(lua, text, new PatternItem(lua, pattern, anchor));
        for (var last = anchor == 1 ? start : text.Length; start <= last; start++)
        {
            if (matcher.MatchAt(start = anchor == 1 ? start : matcher.Skip(start)) is >= 0 and var end)
            {
                return returnsPlace
                    ? call.Return(start + 1, end) + Push(lua, matcher, start, end, countMin: 0)
                    : Push(lua, matcher, start, end);
            }
        }
        return call.Return(default(LuaValue));
    }

    /// <summary><c>string.gmatch</c>.</summary>
    public static int Iterate(LuaCall call)
    {
        var (lua, text, pattern) = (call.Lua, call.Text(1), call.Text(2));
        var (start, first) = (StartOf(call, text.Length), default(PatternItem));
        lua.Memory.Count(4 * LuaMemory.ClosureBytes);
        return call.Return(new NativeFunction(Next, text, pattern));

        int Next(LuaCall _)
        {
            lua.Work.Spend(SearchSteps / 2);
            first ??= new PatternItem(lua, pattern, 0);
            for (var matcher = new PatternMatcher(lua, text, first); start <= text.Length; start++)
            {
                if (matcher.MatchAt(start = matcher.Skip(start)) is >= 0 and var end)
                {
                    var count = Push(lua, matcher, start, end);
                    start = Math.Max(end, start + 1);
                    return count;
                }
            }
            return 0;
        }
    }

    /// <summary><c>string.gsub</c>.</summary>
    public static int Replace(LuaCall call)
    {
        var (lua, text, pattern, countMax) = (call.Lua, call.Text(1), call.Text(2), call.Integer(4, long.MaxValue));
        var template = call[3].Kind is LuaKind.Table or LuaKind.Function ? null
            : call[3].Kind is LuaKind.String or LuaKind.Number
            ? call.Text(3) : throw call.Wrong(3, "string/function/table expected");
        var anchor = pattern.StartsWith('^') ? 1 : 0;
        var matcher = new PatternMatcher(lua, text, new PatternItem(lua, countMax > 0 ? pattern : "", anchor));
        var (result, count, copied) = (new LuaText(lua), 0, 0);
        lua.Work.Spend(SearchSteps);
        for (var start = 0; count < countMax && start <= (anchor == 1 ? 0 : text.Length); start++)
        {
            var end = matcher.MatchAt(start = anchor == 1 ? start : matcher.Skip(start));
            if (end < 0)
            {
                continue;
            }
            if (start > copied)
            {
                result.Add(text.AsSpan(copied..start));
            }
            if (template is null)
            {
                result.Add(LookUp(call, matcher, start, end) ?? text.AsSpan(start..end));
            }
            else
            {
                Expand(lua, template, matcher, text, start, end, result);
            }
            (count, copied, start) = (count + 1, end, Math.Max(start, end - 1));
        }
        result.Add(text.AsSpan(copied));
        return call.Return(result.Finish(), count);
    }

    private static int StartOf(LuaCall call, int length) =>
        (int)Math.Clamp(StringLibrary.PositionOf(call.Integer(3, 1), length) - 1, 0, length);

    /// <summary>The search of .NET can compare each position with the whole text, and cannot be stopped.</summary>
    private static int IndexOf(LuaState lua, ReadOnlySpan<char> text, string sought, int start)
    {
        for (; start + sought.Length <= text.Length; start++)
        {
            var skipped = sought == "" ? 0 : text[start..].IndexOf(sought[0]);
            skipped = skipped < 0 ? text.Length - start : skipped;
            start += skipped;
            var mayMatch = sought != "" && start + sought.Length <= text.Length
                && text[start + sought.Length - 1] == sought[^1];
            var common = mayMatch ? text[start..].CommonPrefixLength(sought) : 0;
            lua.Work.Spend((mayMatch ? 2 : 1) + (((skipped / 2) + (2 * common)) / WorkBudget.ScannedBytesPerStep));
            if (common == sought.Length)
            {
                return start;
            }
        }
        return -1;
    }

    private static int Push(LuaState lua, PatternMatcher matcher, int start, int end, int countMin = 1)
    {
        var count = Math.Max(matcher.CaptureCount, countMin);
        for (var i = 0; i < count; i++)
        {
            lua.Push(matcher.CaptureAt(i, start, end));
        }
        return count;
    }

    /// <summary>The replacement that a table or function has for a match; null keeps the match.</summary>
    private static string? LookUp(LuaCall call, PatternMatcher matcher, int start, int end)
    {
        var (lua, slot) = (call.Lua, call.Lua.Top);
        lua.Push(call[3]);
        Push(lua, matcher, start, end);
        if (call[3].Kind == LuaKind.Function)
        {
            lua.Call(slot, 1);
        }
        var value = call[3].Kind == LuaKind.Function ? lua[slot] : LuaOperators.Index(lua, call[3], lua[slot + 1]);
        lua.SetTop(slot);
        return !value.IsTrue ? null : value.String
            ?? (value.IsNumber
                ? LuaNumbers.TextOf(lua, value) : throw call.Error($"invalid replacement value (a {value.TypeName})"));
    }

    private static void Expand(
        LuaState lua, ReadOnlySpan<char> template, PatternMatcher matcher, string text, int start, int end,
            LuaText result)
    {
        while (template.IndexOf('%') is >= 0 and var index)
        {
            result.Add(template[..index]);
            var name = index + 1 < template.Length ? template[index + 1] : '\0';
            result.Add(name == '0' ? text.AsSpan(start..end)
                : char.IsAsciiDigit(name) ? BaseLibrary.Show(lua, matcher.CaptureAt(name - '1', start, end)).String
                : new ReadOnlySpan<char>(in name));
            template = template[Math.Min(index + 2, template.Length)..];
        }
        result.Add(template);
    }
}
