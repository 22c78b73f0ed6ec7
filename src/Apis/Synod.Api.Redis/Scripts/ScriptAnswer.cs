using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Lua;
using Synod.Api.Redis.Lua.Libraries;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Scripts;

/// <summary>Converts the result of a script to an answer, as Redis does. It calls no metamethod.</summary>
internal sealed class ScriptAnswer(LuaState lua, bool hasBooleans, ReplyWriter reply)
{
    /// <summary>The maximum depth of nested tables.</summary>
    private const int DepthMax = 128;

    /// <summary>
    /// The most bytes of strings in an answer. Even a small script can exceed it, because a table can contain another
    /// one many times.
    /// </summary>
    private const int TextBytesMax = RespLimits.ArgumentBytesMax;

    private const int DoubleSteps = 64;

    private long _textBytes;

    /// <exception cref="LimitException">The value is too large.</exception>
    public static void Write(LuaState lua, LuaValue result, bool hasBooleans, ReplyWriter reply) =>
        new ScriptAnswer(lua, hasBooleans, reply).Write(result, depth: 0);

    public static void WriteFailure(LuaState lua, LuaException error, string hash, ReplyWriter reply)
    {
        var text = error.Value.Table is { } table
            ? table.Get(lua, "err").String ?? "ERR unknown error" : "ERR " + BaseLibrary.Show(lua, error.Value).String;
        lua.Work.Spend(text.Length / WorkBudget.HashedBytesPerStep);
        WriteError(error.Place is null ? text : $"{text} script: {hash}, on @{error.Place}.", reply);
    }

    /// <summary>Writes a text in which each character is a byte.</summary>
    public static void WriteError(string text, ReplyWriter reply) =>
        reply.Raw(Encoding.Latin1.GetBytes(
            $"-{OneLine(text.Length <= TextBytesMax ? text : text[..TextBytesMax])}\r\n"));

    private static string OneLine(string text) => text.Replace('\r', ' ').Replace('\n', ' ');

    private string Count(string text)
    {
        lua.Work.Spend(text.Length / WorkBudget.HashedBytesPerStep);
        return (_textBytes += text.Length) <= TextBytesMax
            ? text
            : throw new LimitException(KnownErrors.LargeScriptResult);
    }

    private void Write(LuaValue value, int depth)
    {
        lua.Work.Spend(WorkBudget.ElementSteps);
        switch (value.Kind)
        {
            case LuaKind.String:
                reply.Bulk(Encoding.Latin1.GetBytes(Count(value.String!)));
                break;
            case LuaKind.Number:
                reply.Integer(LuaNumbers.Truncate(value));
                break;
            case LuaKind.True or LuaKind.False when hasBooleans:
                reply.Boolean(value.IsTrue);
                break;
            case LuaKind.True:
                reply.Integer(1);
                break;
            case LuaKind.Table:
                if (depth >= DepthMax)
                {
                    throw new LimitException(KnownErrors.LargeScriptResult);
                }
                WriteTable(value.Table!, depth + 1);
                break;
            default:
                reply.Null();
                break;
        }
    }

    private void WriteTable(LuaTable table, int depth)
    {
        LuaState.RequireThreadStack();
        if (table.Get(lua, "err").String is { } error)
        {
            WriteError(Count(error), reply);
        }
        else if (table.Get(lua, "ok").String is { } status)
        {
            reply.Simple(Encoding.Latin1.GetBytes(OneLine(Count(status))));
        }
        else if (table.Get(lua, "double") is { IsNumber: true } number)
        {
            lua.Work.Spend(DoubleSteps);
            reply.Double(number.Number);
        }
        else if (table.Get(lua, "big_number").String is { } digits)
        {
            digits = OneLine(Count(digits));
            reply.Raw(Encoding.Latin1.GetBytes(
                reply.Protocol == 2 ? $"${digits.Length}\r\n{digits}\r\n" : $"({digits}\r\n"));
        }
        else if (table.Get(lua, "verbatim_string").Table is { } verbatim
            && (verbatim.Get(lua, "format").String, verbatim.Get(lua, "string").String) is ({ } format, { } text))
        {
            text = reply.Protocol == 2 ? Count(text) : $"{format.PadRight(3)[..3]}:{Count(text)}";
            reply.Raw(Encoding.Latin1.GetBytes($"{(reply.Protocol == 2 ? '$' : '=')}{text.Length}\r\n{text}\r\n"));
        }
        else if ((table.Get(lua, "map").Table, table.Get(lua, "set").Table) is var (map, set)
            && (map ?? set) is { } pairs)
        {
            WritePairs(pairs, hasValues: map is not null, depth);
        }
        else
        {
            var count = 0;
            while (!table.Get(lua, count + 1).IsNil)
            {
                count++;
            }
            lua.Work.Spend(count);
            reply.Array(count);
            for (var i = 1; i <= count; i++)
            {
                Write(table.Get(lua, i), depth);
            }
        }
    }

    private void WritePairs(LuaTable table, bool hasValues, int depth)
    {
        (hasValues ? reply.Map : (Action<int>)reply.Set)(JsonEncoder.Survey(lua, table).Count);
        for (var place = 0; place < table.Places; place++)
        {
            if (table.PairAt(place) is (var key, { IsNil: false } value))
            {
                Write(key, depth);
                if (hasValues)
                {
                    Write(value, depth);
                }
            }
        }
    }
}
