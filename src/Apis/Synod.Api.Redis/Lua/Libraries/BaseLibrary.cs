using System.Globalization;
using System.Runtime.CompilerServices;
using Synod.Api.Redis.Lua.Compiler;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The state of the libraries in one run of a script.</summary>
internal class LibraryState
{
    private int _addresses;

    /// <summary>The state of <c>math.random</c>.</summary>
    public ulong Seed { get; set; }

    public JsonSettings Json => field ??= new JsonSettings();

    private ConditionalWeakTable<object, string> Addresses => field ??= [];

    public static LibraryState Of(LuaState lua) => (LibraryState)lua.Host;

    /// <summary>
    /// Numbers the tables and functions that a script shows, because real addresses differ in each run.
    /// </summary>
    public string AddressOf(object reference) =>
        Addresses.GetValue(reference, _ => "0x" + (++_addresses).ToString("x8", CultureInfo.InvariantCulture));
}

/// <summary>The global functions of Lua.</summary>
internal static class BaseLibrary
{
    /// <summary>The steps to compile one byte.</summary>
    private const int CompileSteps = 32;
    private const int AddressSteps = 100;

    private static readonly NativeFunction NextFunction = new(Next);

    private static readonly NativeFunction NextItem = new(static call =>
        unchecked(call.Integer(2) + 1) is var index && call.Table(1).Get(call.Lua, index) is { IsNil: false } item
            ? call.Return(index, item) : 0);

    public static (string, LuaValue)[] All =>
    [
        ("next", NextFunction),
        ("_VERSION", "Lua 5.1"),
        .. Functions(
            ("assert", static call =>
                call.Any(1).IsTrue ? call.Count : call.Fail(call.Error(call.Text(2, "assertion failed!")))),
            ("error", Raise),
            ("pcall", CallProtected),
            ("xpcall", CallWithHandler),
            ("select", Select),
            ("unpack", TableLibrary.Unpack),
            ("type", static call => call.Return(call.Any(1).TypeName)),
            ("tostring", static call => call.Return(Show(call.Lua, call.Any(1)))),
            ("tonumber", ToNumber),
            ("pairs", static call => call.Return(NextFunction, call.Table(1), default)),
            ("ipairs", static call => call.Return(NextItem, call.Table(1), 0)),
            ("rawequal", static call => call.Return(AreSame(call))),
            ("rawget", static call => call.Return(call.Table(1).Get(call.Lua, call.Any(2)))),
            ("rawset", RawSet),
            ("rawlen", static call => call.Return(call[1].String?.Length ?? call.Table(1).Length(call.Lua))),
            ("getmetatable", GetMetatable),
            ("setmetatable", SetMetatable),
            ("loadstring", Load),
            ("gcinfo", static call => call.Return(call.Lua.Memory.Used / 1024)),
            ("collectgarbage", static call =>
                call.Return(call.Text(1, "") == "count" ? call.Lua.Memory.Used / 1024.0 : 0))),
    ];

    public static (string, LuaValue)[] Functions(params (string Name, NativeBody Body)[] functions) =>
        Array.ConvertAll(functions, static function => (function.Name, (LuaValue)new NativeFunction(function.Body)));

    /// <summary>The result of <c>tostring</c>.</summary>
    public static LuaValue Show(LuaState lua, LuaValue value)
    {
        if (value.Table is not null && LuaOperators.MetamethodOf(lua, value, "__tostring") is { IsNil: false } handler)
        {
            return lua.Call(handler, value);
        }
        lua.Work.Spend(value.Kind > LuaKind.String ? AddressSteps : 0);
        return value.String ?? lua.Memory.Count(value.Kind switch
        {
            LuaKind.Nil => "nil",
            LuaKind.False => "false",
            LuaKind.True => "true",
            LuaKind.Number => LuaNumbers.TextOf(lua, value),
            LuaKind.UserData => "userdata: (nil)",
            _ => $"{value.TypeName}: {LibraryState.Of(lua).AddressOf(value.Reference!)}",
        });
    }

    private static bool AreSame(LuaCall call) => call.Any(1).IsSame(call.Lua, call.Any(2));

    private static int Raise(LuaCall call) =>
        call.Fail(call[1].Kind is LuaKind.String or LuaKind.Number && call.Integer(2, 1) > 0
            ? call.Lua.Error(call.Text(1), call.Integer(2, 1)) : call.Lua.Raise(call[1]));

    /// <summary>As in Redis, the error of a command is caught as its text.</summary>
    private static int CallProtected(LuaCall call)
    {
        var (lua, slot) = (call.Lua, call.SlotOf(1));
        lua.SetTop(Math.Max(lua.Top, slot + 1));
        if (lua.TryCall(slot, LuaState.AllValues) is not { Value: var error })
        {
            lua[slot - 1] = true;
            return lua.Top - slot + 1;
        }
        return call.Return(
            false, error.Table?.Get(lua, "err") is { Kind: LuaKind.String or LuaKind.Number } text ? text : error);
    }

    private static int CallWithHandler(LuaCall call)
    {
        var (lua, handler, slot) = (call.Lua, call.Any(2), call.Lua.Top + 1);
        call.Return(true, call[1]);
        if (lua.TryCall(slot, LuaState.AllValues) is not { } error)
        {
            return lua.Top - slot + 1;
        }
        call.Return(handler, error.Value);
        return call.Return(false, lua.TryCall(slot, 1) is null ? lua.Pop() : "error in error handling");
    }

    private static int Select(LuaCall call)
    {
        if (call[1].String is ['#', ..])
        {
            return call.Return(call.Count - 1);
        }
        var index = call.Integer(1) is < 0 and var back ? call.Count + back : Math.Min(call.Integer(1), call.Count);
        return index >= 1 ? call.Count - (int)index : throw call.Wrong(1, "index out of range");
    }

    private static int Next(LuaCall call)
    {
        var (lua, table) = (call.Lua, call.Table(1));
        var place = call[2].IsNil ? 0
            : table.PlaceOf(lua, call[2]) is >= 0 and var last ? last + 1 : throw lua.Error("invalid key to 'next'");
        for (; place < table.Places; place++)
        {
            lua.Work.Spend(1);
            if (table.PairAt(place) is (var key, { IsNil: false } value))
            {
                return call.Return(key, value);
            }
        }
        return call.Return(default(LuaValue));
    }

    private static int ToNumber(LuaCall call)
    {
        var radix = call.Integer(2, 10);
        if (radix == 10)
        {
            return call.Return(LuaNumbers.Of(call.Lua, call.Any(1)) ?? default);
        }
        call.Lua.Work.Spend(2L * call.Text(1).Length);
        var text = radix is >= 2 and <= 36
            ? call.Text(1).AsSpan().Trim(LuaNumbers.Spaces) : throw call.Wrong(2, "base out of range");
        var isNegative = text is ['-', ..];
        text = text is ['-' or '+', .. var digits] ? digits : text;
        text = radix == 16 && text is ['0', 'x' or 'X', _, ..] ? text[2..] : text;
        var (number, isValid, isTooLarge) = (0UL, !text.IsEmpty, false);
        foreach (var digit in text)
        {
            isValid &= LuaNumbers.DigitOf(digit) < radix;
            var next = ((UInt128)number * (ulong)radix) + (ulong)LuaNumbers.DigitOf(digit);
            (number, isTooLarge) = ((ulong)next, isTooLarge || next > ulong.MaxValue);
        }
        // Redis reads the digits with strtoul, which saturates and has no sign.
        number = isTooLarge ? ulong.MaxValue : isNegative ? unchecked(0 - number) : number;
        return call.Return(!isValid ? default
            : number <= long.MaxValue ? (LuaValue)(long)number : (LuaValue)(double)number);
    }

    private static int RawSet(LuaCall call)
    {
        call.Table(1).Set(call.Lua, call.Any(2), call.Any(3));
        return call.Return(call[1]);
    }

    private static int GetMetatable(LuaCall call) => call.Return(
        LuaOperators.MetamethodOf(call.Lua, call.Any(1), "__metatable") is { IsNil: false } shown ? shown
        : call[1].String is null ? call[1].Table?.Metatable : call.Lua.StringMetatable);

    private static int SetMetatable(LuaCall call)
    {
        var table = call.Table(1);
        if (call.Count < 2 || call[2].Kind is not (LuaKind.Nil or LuaKind.Table))
        {
            throw call.Wrong(2, "nil or table expected");
        }
        if (!LuaOperators.MetamethodOf(call.Lua, table, "__metatable").IsNil)
        {
            throw call.Error("cannot change a protected metatable");
        }
        table.RequireWritable(call.Lua);
        table.Metatable = call[2].Table;
        return call.Return(table);
    }

    private static int Load(LuaCall call)
    {
        const int ShownMax = 43;
        var (lua, text) = (call.Lua, call.Text(1));
        lua.Work.Spend(LuaState.ErrorSteps + (CompileSteps * (long)text.Length));
        var name = call.Text(2, text);
        name = name[..Math.Min(name.Length, ShownMax + 1)];
        var shown = name[..Math.Min(
            name.AsSpan().IndexOfAny('\n', '\r') is >= 0 and var end ? end : name.Length, ShownMax)];
        name = name is ['=' or '@', ..] ? shown[1..] : $"[string \"{shown}{(shown == name ? "" : "...")}\"]";
        Chunk chunk;
        try
        {
            chunk = Chunk.Compile(text, name);
        }
        catch (LuaException error)
        {
            // The exception has left up to one call of the parser for each byte.
            lua.Work.Spend(LuaState.ErrorSteps * (long)Math.Min(text.Length + 1, TokenReader.NestingMax));
            return call.Return(default, lua.Memory.Count(error.Message));
        }
        lua.Work.Spend(chunk.Bytes);
        lua.Memory.Count(chunk.CountedBytes = chunk.Bytes);
        return call.Return(new LuaClosure(chunk.Main, []));
    }
}
