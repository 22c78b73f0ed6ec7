namespace Synod.Api.Redis.Lua;

/// <summary>The arguments of a library function, from number 1. They convert as in Lua 5.1.</summary>
internal readonly struct LuaCall(LuaState lua, int first, int count)
{
    public LuaState Lua => lua;

    public int Count => count;

    /// <summary>A missing argument is nil.</summary>
    public LuaValue this[int number] => number <= count ? lua[SlotOf(number)] : default;

    public int SlotOf(int number) => first + number - 1;

    public LuaValue Any(int number) => number <= count ? this[number] : throw Wrong(number, "value expected");

    public LuaTable Table(int number) => this[number].Table ?? throw WrongType(number, "table");

    public LuaValue Numeric(int number) => LuaNumbers.Of(lua, this[number]) ?? throw WrongType(number, "number");

    public double Number(int number) => Numeric(number).Number;

    /// <summary>A fraction is cut off.</summary>
    public long Integer(int number) => LuaNumbers.Truncate(Numeric(number));

    public long Integer(int number, long otherwise) => this[number].IsNil ? otherwise : Integer(number);

    public string Text(int number) => this[number].String
        ?? (this[number].IsNumber ? LuaNumbers.TextOf(lua, this[number]) : throw WrongType(number, "string"));

    public string Text(int number, string otherwise) => this[number].IsNil ? otherwise : Text(number);

    public int Return(params ReadOnlySpan<LuaValue> results)
    {
        foreach (var result in results)
        {
            lua.Push(result);
        }
        return results.Length;
    }

    /// <summary>Ends the function like a <c>throw</c>, but many times faster. The caller returns the result.</summary>
    public int Fail(LuaException error)
    {
        lua.Failure = error;
        return 0;
    }

    /// <summary>An error at the line that has called the function.</summary>
    public LuaException Error(string message) => lua.Error(message, level: 1);

    public LuaException WrongType(int number, string expected) =>
        Wrong(number, $"{expected} expected, got {(number <= count ? this[number].TypeName : "no value")}");

    public LuaException Wrong(int number, string problem)
    {
        var called = lua.FrameAt(1)?.Running?.Names is [{ } description] ? description.Split(' ', 2) : ["", "'?'"];
        number -= called[0] == "method" ? 1 : 0;
        return Error(number == 0
            ? $"calling {called[1]} on bad self ({problem})" : $"bad argument #{number} to {called[1]} ({problem})");
    }
}
