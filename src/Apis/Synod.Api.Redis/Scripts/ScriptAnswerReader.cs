using System.Buffers.Text;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Scripts;

/// <summary>Converts an answer to a value of Lua, as Redis does. The limit of an answer bounds its memory.</summary>
internal ref struct ScriptAnswerReader(LuaState lua, ReadOnlySpan<byte> answer)
{
    private ReadOnlySpan<byte> _rest = answer;

    /// <summary>A table with one field, whose name tells the type of the answer.</summary>
    public static LuaTable Wrap(LuaState lua, string type, LuaValue value)
    {
        var table = new LuaTable(lua, fields: 1);
        table.Set(lua, type, value);
        return table;
    }

    public LuaValue Read()
    {
        lua.Work.Spend(WorkBudget.ElementSteps);
        var end = _rest.IndexOf("\r\n"u8);
        var kind = (char)_rest[0];
        var line = _rest[1..end];
        _rest = _rest[(end + 2)..];
        _ = Utf8Parser.TryParse(line, out long number, out _);
        switch (kind)
        {
            case '+' or '-':
                return Wrap(lua, kind == '+' ? "ok" : "err", lua.Memory.Count(Encoding.Latin1.GetString(line)));
            case '_':
                return default;
            case ':':
                return number;
            case ',':
                _ = Numbers.TryRead(line, out double score);
                return Wrap(lua, "double", score);
            case var _ when number < 0:
                return false;
            case '$':
                var text = Encoding.Latin1.GetString(_rest[..(int)number]);
                _rest = _rest[((int)number + 2)..];
                return lua.Memory.Count(text);
        }
        var table = new LuaTable(lua, items: kind == '*' ? (int)number : 0);
        lua.Push(table);
        for (var i = 1; i <= number; i++)
        {
            table.Set(lua, kind == '*' ? i : Read(), kind == '~' ? true : Read());
        }
        return kind == '*' ? lua.Pop() : Wrap(lua, kind == '%' ? "map" : "set", lua.Pop());
    }
}
