using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The library <c>table</c>. It uses no metamethods of the list.</summary>
internal static class TableLibrary
{
    /// <summary>The steps to move one item.</summary>
    private const int ItemSteps = 3;

    public static (string, LuaValue)[] All => BaseLibrary.Functions(
        ("concat", Concat),
        ("insert", Insert),
        ("remove", Remove),
        ("sort", Sort),
        ("maxn", HighestKey),
        ("getn", static call => call.Return(call.Table(1).Length(call.Lua))),
        ("setn", static call => throw call.Error("'setn' is obsolete")),
        ("foreach", static call => Visit(call, isList: false)),
        ("foreachi", static call => Visit(call, isList: true)),
        ("unpack", Unpack),
        ("pack", static call => call.Return(Pack(call.Lua, call.SlotOf(1), call.Count))),
        ("move", Move));

    /// <summary>A list of values from the stack, with their number as the field <c>n</c>.</summary>
    public static LuaTable Pack(LuaState lua, int first, int count)
    {
        lua.Work.Spend(count);
        var list = new LuaTable(lua, count, 1);
        for (var i = 0; i < count; i++)
        {
            list.Set(lua, i + 1, lua[first + i]);
        }
        list.Set(lua, "n", count);
        return list;
    }

    public static int Unpack(LuaCall call)
    {
        var (lua, list, first) = (call.Lua, call.Table(1), call.Integer(2, 1));
        var count = (Int128)(call[3].IsNil ? list.Length(lua) : call.Integer(3)) - first + 1;
        if (count > LuaMemory.BytesMax / 16)
        {
            throw call.Error("too many results to unpack");
        }
        var results = (int)Int128.Max(count, 0);
        lua.Work.Spend(results);
        for (var i = 0; i < results; i++)
        {
            lua.Push(list.Get(lua, first + i));
        }
        return results;
    }

    private static int Concat(LuaCall call)
    {
        var (lua, separator, list, first) = (call.Lua, call.Text(2, ""), call.Table(1), call.Integer(3, 1));
        var (last, text) = (call[4].IsNil ? list.Length(lua) : call.Integer(4), new LuaText(lua));
        for (var index = first; index <= last && index >= first; index++)
        {
            var item = list.Get(lua, index);
            text.Add(index == first ? "" : separator);
            text.Add(item.String ?? (item.IsNumber ? LuaNumbers.TextOf(lua, item)
                : throw call.Error($"invalid value ({item.TypeName}) at index {index} in table for 'concat'")));
        }
        return call.Return(text.Finish());
    }

    private static int Insert(LuaCall call)
    {
        var (lua, list) = (call.Lua, call.Table(1));
        var end = list.Length(lua) + 1;
        var index = call.Count == 2 ? end
            : call.Count == 3 ? call.Integer(2) : throw call.Error("wrong number of arguments to 'insert'");
        Copy(lua, list, index, end - 1, list, index + 1);
        list.Set(lua, index, call[call.Count]);
        return 0;
    }

    private static int Remove(LuaCall call)
    {
        var (lua, list) = (call.Lua, call.Table(1));
        var last = list.Length(lua);
        var index = call.Integer(2, last);
        if (index < 1 || index > last)
        {
            return 0;
        }
        call.Return(list.Get(lua, index));
        Copy(lua, list, index + 1, last, list, index);
        list.Set(lua, last, default);
        return 1;
    }

    private static int Move(LuaCall call)
    {
        var target = call.Table(call[5].IsNil ? 1 : 5);
        Copy(call.Lua, call.Table(1), call.Integer(2), call.Integer(3), target, call.Integer(4));
        return call.Return(target);
    }

    private static void Copy(LuaState lua, LuaTable source, long first, long last, LuaTable target, long to)
    {
        var count = (long)Int128.Clamp((Int128)last - first + 1, 0, int.MaxValue);
        lua.Work.Spend(ItemSteps * count);
        for (var i = 0; i < count; i++)
        {
            var offset = to > first ? count - 1 - i : i;
            target.Set(lua, unchecked(to + offset), source.Get(lua, first + offset));
        }
    }

    private static int HighestKey(LuaCall call)
    {
        var (table, highest) = (call.Table(1), (LuaValue)0);
        call.Lua.Work.Spend(table.Places);
        for (var place = 0; place < table.Places; place++)
        {
            highest = table.PairAt(place) is ({ IsNumber: true } key, { IsNil: false }) && key.Number > highest.Number
                ? key : highest;
        }
        return call.Return(highest);
    }

    private static int Visit(LuaCall call, bool isList)
    {
        var (lua, table) = (call.Lua, call.Table(1));
        var function = call[2].Kind == LuaKind.Function ? call[2] : throw call.WrongType(2, "function");
        var length = isList ? table.Length(lua) : 0;
        for (var i = 0; i < (isList ? length : table.Places); i++)
        {
            lua.Work.Spend(1);
            var (key, value) = isList ? (i + 1, table.Get(lua, i + 1)) : table.PairAt(i);
            if ((isList || !value.IsNil) && lua.Call(function, key, value) is { IsNil: false } result)
            {
                return call.Return(result);
            }
        }
        return 0;
    }

    /// <summary>A merge sort on the stack. It keeps the order of equal items, and ends with any comparison.</summary>
    private static int Sort(LuaCall call)
    {
        var (lua, list, before) = (call.Lua, call.Table(1), call[2]);
        if (before.Kind is not (LuaKind.Nil or LuaKind.Function))
        {
            throw call.WrongType(2, "function");
        }
        var count = (int)Math.Min(list.Length(lua), LuaMemory.BytesMax);
        var (from, to) = (lua.Top, lua.Top + count);
        lua.SetTop(to + count);
        for (var i = 0; i < count; i++)
        {
            lua[from + i] = list.Get(lua, i + 1);
        }
        for (var width = 1; width < count; width *= 2, (from, to) = (to, from))
        {
            lua.Work.Spend(2L * count);
            for (var start = 0; start < count; start += 2 * width)
            {
                var (middle, end) = (Math.Min(start + width, count), Math.Min(start + (2 * width), count));
                for (var (i, left, right) = (start, start, middle); i < end; i++)
                {
                    var takesRight = left == middle || (right < end && IsBefore(lua[from + right], lua[from + left]));
                    lua[to + i] = lua[from + (takesRight ? right++ : left++)];
                }
            }
        }
        for (var i = 0; i < count; i++)
        {
            list.Set(lua, i + 1, lua[from + i]);
        }
        return 0;

        bool IsBefore(LuaValue x, LuaValue y) =>
            (before.IsNil ? LuaOperators.Apply(lua, Op.Less, x, y) : lua.Call(before, x, y)).IsTrue;
    }
}
