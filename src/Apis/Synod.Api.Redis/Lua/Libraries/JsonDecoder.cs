using System.Globalization;
using System.Text;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary><c>cjson.decode</c>. Strings can have any bytes, which the readers of .NET would refuse.</summary>
internal sealed class JsonDecoder(LuaCall call, string text)
{
    private const int ValueSteps = 10;

    private readonly LuaState _lua = call.Lua;
    private readonly JsonSettings _settings = LibraryState.Of(call.Lua).Json;
    private int _position;
    private int _depth;

    private ReadOnlySpan<char> Rest => text.AsSpan(_position);

    public static int Decode(LuaCall call)
    {
        var text = call.Count == 1 ? call.Text(1) : throw call.Wrong(1, "expected 1 argument");
        call.Lua.Work.Spend(text.Length / 4);
        var decoder = new JsonDecoder(call, text);
        decoder.Push();
        decoder.TrySkip("");
        return decoder.Rest.IsEmpty ? 1 : throw decoder.Expected("the end");
    }

    /// <summary>The exception costs time for each level that it leaves.</summary>
    private LuaException Error(string message)
    {
        _lua.Work.Spend(LuaState.ErrorSteps * (long)_depth);
        return call.Error(message);
    }

    private LuaException Expected(string what, string? found = null)
    {
        found ??= Rest switch
        {
            [] => "T_END",
            ['{', ..] => "T_OBJ_BEGIN",
            ['}', ..] => "T_OBJ_END",
            ['[', ..] => "T_ARR_BEGIN",
            [']', ..] => "T_ARR_END",
            [',', ..] => "T_COMMA",
            [':', ..] => "T_COLON",
            ['"', ..] => "T_STRING",
            ['-' or '+' or (>= '0' and <= '9'), ..] =>
                LuaNumbers.ReadPrefix(Rest, out _) > 0 ? "T_NUMBER" : "invalid number",
            _ => "invalid token",
        };
        return Error($"Expected {what} but found {found} at character {_position + 1}");
    }

    /// <summary>Skips spaces, and then a token if it is there.</summary>
    private bool TrySkip(string token)
    {
        while (Rest is [' ' or '\t' or '\r' or '\n', ..])
        {
            _position++;
        }
        var isThere = Rest.StartsWith(token);
        _position += isThere ? token.Length : 0;
        return isThere;
    }

    private void Push()
    {
        _lua.Work.Spend(ValueSteps);
        if (TrySkip("\""))
        {
            PushString();
        }
        else if (TrySkip("{") || TrySkip("["))
        {
            PushTable(isArray: text[_position - 1] == '[');
        }
        else if (TrySkip("null"))
        {
            _lua.Push(JsonEncoder.Null);
        }
        else if (TrySkip("true") is var isTrue && (isTrue || TrySkip("false")))
        {
            _lua.Push(isTrue);
        }
        else
        {
            var length = LuaNumbers.ReadPrefix(Rest, out var number);
            var isStandard =
                Rest[..length].TrimStart('-') is ['0'] or ['0', '.' or 'e' or 'E', ..] or [> '0' and <= '9', ..];
            _position += length > 0 && Rest[0] != '.' && (isStandard || _settings.DecodesInvalid[0] != 0) ? length
                : throw Expected("value");
            _lua.Work.Spend(2L * length);
            _lua.Push(number);
        }
    }

    private void PushTable(bool isArray)
    {
        LuaState.RequireThreadStack();
        if (++_depth > Math.Min(_settings.DecodeDepth[0], JsonSettings.DepthMax))
        {
            throw Error($"Found too many nested data structures ({_depth}) at character {_position}");
        }
        var table = new LuaTable(_lua);
        _lua.Push(table);
        for (var index = 1; !TrySkip(isArray ? "]" : "}"); index++)
        {
            if (index > 1 && !TrySkip(","))
            {
                throw Expected(isArray ? "comma or array end" : "comma or object end");
            }
            if (isArray)
            {
                _lua.Push(index);
            }
            else
            {
                _ = TrySkip("\"") ? 0 : throw Expected("object key string");
                PushString();
                _ = TrySkip(":") ? 0 : throw Expected("colon");
            }
            Push();
            table.Set(_lua, _lua[_lua.Top - 2], _lua[_lua.Top - 1]);
            _lua.SetTop(_lua.Top - 2);
        }
        _depth--;
    }

    /// <summary>The string is shorter than its source, which has been counted.</summary>
    private void PushString()
    {
        var content = new StringBuilder();
        while (true)
        {
            var plain = Rest.IndexOfAny('"', '\\') is >= 0 and var end ? end : Rest.Length;
            content.Append(Rest[..plain]);
            _position += plain;
            _lua.Work.Spend(ValueSteps / 2);
            if (Rest is ['"', ..])
            {
                _position++;
                _lua.Push(_lua.Memory.Count(content.ToString()));
                return;
            }
            if (Rest is [_, var letter, ..]
                && JsonEncoder.EscapeLetters.IndexOf(letter, StringComparison.Ordinal) is >= 0 and var place)
            {
                content.Append(JsonEncoder.Escaped[place]);
                _position += 2;
                continue;
            }
            var first = UnitAt(0);
            var rune = first is null ? default(Rune?)
                : Rune.TryCreate(first.Value, out var single) ? single
                : UnitAt(6) is { } second && Rune.TryCreate(first.Value, second, out var pair) ? pair : null;
            if (rune is null)
            {
                throw Expected("value", Rest.IsEmpty ? "unexpected end of string"
                    : Rest is [_, 'u', ..] ? "invalid unicode escape code" : "invalid escape code");
            }
            content.Append(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(rune.Value.ToString())));
            _position += 6 * rune.Value.Utf16SequenceLength;
        }
    }

    /// <summary>Reads an escape like <c>\u00e4</c>.</summary>
    private char? UnitAt(int offset) => Rest[offset..] is ['\\', 'u', _, _, _, _, ..]
        && ushort.TryParse(
            Rest.Slice(offset + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
        ? (char)unit : null;
}
