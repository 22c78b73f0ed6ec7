using System.Globalization;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The settings of <c>cjson</c>. Unlike in Redis, they end with their script.</summary>
internal sealed class JsonSettings
{
    /// <summary>The encoder and the decoders recurse for each level, so a script cannot raise this limit.</summary>
    public const int DepthMax = 1000;

    public long[] EncodeDepth { get; } = [DepthMax];

    public long[] DecodeDepth { get; } = [DepthMax];

    public long[] Precision { get; } = [14];

    /// <summary>
    /// Whether a sparse array becomes an object; the ratio of length to items; the length that is safe.
    /// </summary>
    public long[] Sparse { get; } = [0, 2, 10];

    /// <summary>0 refuses NaN and infinity, 1 writes them, and 2 writes null.</summary>
    public long[] EncodesInvalid { get; } = [0];

    public long[] DecodesInvalid { get; } = [1];

    public long[] KeepsBuffer { get; } = [1];

    /// <summary>A function that changes the values for which it has arguments, and returns all.</summary>
    public static NativeBody Function(Func<JsonSettings, long[]> valuesOf, bool isSwitch = false, long max =
        int.MaxValue) =>
        call =>
        {
            var values = valuesOf(LibraryState.Of(call.Lua).Json);
            for (var i = 0; i < values.Length; i++)
            {
                var given = call[i + 1];
                if (i == 0 && isSwitch)
                {
                    values[0] = given.IsNil
                        ? values[0] : given.String == "null" ? 2 : given.IsTrue && given.String != "off" ? 1 : 0;
                    call.Return(values[0] == 2 ? "null" : (LuaValue)(values[0] == 1));
                    continue;
                }
                var (value, min) = (call.Integer(i + 1, values[i]), isSwitch ? 0 : 1);
                values[i] = value >= min && value <= max
                    ? value : throw call.Wrong(1, $"expected integer between {min} and {max}");
                call.Return(value);
            }
            return values.Length;
        };
}

/// <summary><c>cjson.encode</c>. It sorts the fields of an object, because their order in Redis is arbitrary.</summary>
internal sealed class JsonEncoder(LuaCall call)
{
    public const string Escaped = "\"\\/\b\t\n\f\r";

    /// <summary>The letter after the backslash for each character of <see cref="Escaped"/>.</summary>
    public const string EscapeLetters = "\"\\/btnfr";

    public static readonly LuaValue Null = LuaValue.OfUserData(new object());

    private const int ValueSteps = 4;
    private const int SetupSteps = 40;

    private readonly LuaState _lua = call.Lua;
    private readonly LuaText _output = new(call.Lua);
    private readonly JsonSettings _settings = LibraryState.Of(call.Lua).Json;

    public static (string, LuaValue)[] All =>
    [
        ("null", Null), ("_NAME", "cjson"), ("_VERSION", "2.1.0"),
        .. BaseLibrary.Functions(
            ("encode", Encode),
            ("decode", JsonDecoder.Decode),
            ("encode_max_depth", JsonSettings.Function(static s => s.EncodeDepth)),
            ("decode_max_depth", JsonSettings.Function(static s => s.DecodeDepth)),
            ("encode_number_precision", JsonSettings.Function(static s => s.Precision, max: 14)),
            ("encode_sparse_array", JsonSettings.Function(static s => s.Sparse, isSwitch: true)),
            ("encode_invalid_numbers", JsonSettings.Function(static s => s.EncodesInvalid, isSwitch: true)),
            ("decode_invalid_numbers", JsonSettings.Function(static s => s.DecodesInvalid, isSwitch: true)),
            ("encode_keep_buffer", JsonSettings.Function(static s => s.KeepsBuffer, isSwitch: true))),
    ];

    /// <summary>The number of keys of a table, and the highest one if all are indexes from 1; otherwise -1.</summary>
    public static (int Count, long Highest) Survey(LuaState lua, LuaTable table)
    {
        lua.Work.Spend(2L * table.Places);
        var (count, highest) = (0, 0L);
        for (var place = 0; place < table.Places; place++)
        {
            if (table.PairAt(place) is (var key, { IsNil: false }))
            {
                count++;
                highest = highest >= 0 && key.TryGetWhole(out var index) && index >= 1 ? Math.Max(highest, index) : -1;
            }
        }
        return (count, highest);
    }

    /// <summary>
    /// The places of the fields of a table: first those with numbers as keys, then those with strings.
    /// </summary>
    public static int[] SortedPlaces(LuaState lua, LuaTable table)
    {
        var places = Enumerable.Range(0, table.Places).Where(place => !table.PairAt(place).Value.IsNil).ToArray();
        var roundSteps = places.Sum(place => ValueSteps + ((table.PairAt(place).Key.String?.Length ?? 0) / 16L));
        lua.Work.Spend(SetupSteps + table.Places + ((int.Log2(places.Length) + 2) * roundSteps));
        Array.Sort(places, (left, right) => (table.PairAt(left).Key, table.PairAt(right).Key) switch
        {
            ({ String: { } x }, { String: { } y }) => string.CompareOrdinal(x, y),
            ({ IsNumber: true } x, { IsNumber: true } y) when x.Number != y.Number => x.Number.CompareTo(y.Number),
            var (x, y) => x.Kind != y.Kind ? x.Kind - y.Kind : left - right,
        });
        return places;
    }

    private static int Encode(LuaCall call)
    {
        var encoder = call.Count == 1 ? new JsonEncoder(call) : throw call.Wrong(1, "expected 1 argument");
        call.Lua.Work.Spend(SetupSteps);
        encoder.Write(call[1], depth: 1);
        return call.Return(encoder._output.Finish());
    }

    /// <summary>The exception costs time for each level that it leaves.</summary>
    private LuaException Error(string message, int depth)
    {
        _lua.Work.Spend(LuaState.ErrorSteps * (long)depth);
        return call.Error("Cannot serialise" + message);
    }

    private void Write(LuaValue value, int depth)
    {
        _lua.Work.Spend(ValueSteps);
        if (value.Table is { } table)
        {
            LuaState.RequireThreadStack();
            WriteTable(table, depth <= Math.Min(_settings.EncodeDepth[0], JsonSettings.DepthMax)
                ? depth : throw Error($", excessive nesting ({depth})", depth));
        }
        else if (value.String is { } text)
        {
            WriteString(text);
        }
        else
        {
            _output.Add(value.Kind switch
            {
                LuaKind.Number => TextOf(value, depth),
                LuaKind.False => "false",
                LuaKind.True => "true",
                LuaKind.Function => throw Error(" function: type not supported", depth),
                _ => "null",
            });
        }
    }

    private string TextOf(LuaValue number, int depth) =>
        !double.IsFinite(number.Number) && _settings.EncodesInvalid[0] != 1
            ? _settings.EncodesInvalid[0] == 2 ? "null" : throw Error(" number: must not be NaN or Inf", depth)
        : number.TryGetWhole(out var whole) && _settings.Precision[0] == 14 && ShowsAllDigits(whole)
            && (whole != 0 || !double.IsNegative(number.Number))
            ? whole.ToString(CultureInfo.InvariantCulture)
        : LuaNumbers.Format(_lua, number.Number, 'g', (int)_settings.Precision[0]);

    /// <summary>
    /// Redis rounds to 14 digits, and then writes an exponent. An exact number that would change keeps all its digits,
    /// because two fencing tokens could otherwise become equal.
    /// </summary>
    private static bool ShowsAllDigits(long whole) => Math.Abs((double)whole) switch
    {
        < 1e14 => true,
        < 1e15 => whole % 10 != 0,
        < LuaNumbers.ExactMax => whole % 100 != 0,
        _ => false,
    };

    private void WriteTable(LuaTable table, int depth)
    {
        var (count, length) = Survey(_lua, table);
        if (_settings.Sparse is [var converts, > 0 and var ratio, var safe] && length > Math.Max(safe, ratio * count))
        {
            length = converts == 1 ? -1 : throw Error(" table: excessively sparse array", depth);
        }
        if (length > 0)
        {
            for (var index = 1L; index <= length; index++)
            {
                _output.Add(index == 1 ? '[' : ',');
                Write(table.Get(_lua, index), depth + 1);
            }
            _output.Add(']');
            return;
        }
        _output.Add('{');
        foreach (var place in SortedPlaces(_lua, table))
        {
            var (key, value) = table.PairAt(place);
            WriteString(key.String
                ?? (key.IsNumber ? TextOf(key, depth)
                    : throw Error($" {key.TypeName}: table key must be a number or string", depth)));
            _output.Add(':');
            Write(value, depth + 1);
            _output.Add(',', --count > 0 ? 1 : 0);
        }
        _output.Add('}');
    }

    private void WriteString(ReadOnlySpan<char> text)
    {
        _output.Add('"');
        _lua.Work.Spend(text.Length / 4);
        var copied = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] is < ' ' or '"' or '\\' or '/' or '\x7F')
            {
                _lua.Work.Spend(ValueSteps);
                _output.Add(text[copied..i]);
                _output.Add(Escaped.IndexOf(text[i], StringComparison.Ordinal) is >= 0 and var place
                    ? $"\\{EscapeLetters[place]}" : $"\\u{(int)text[i]:x4}");
                copied = i + 1;
            }
        }
        _output.Add(text[copied..]);
        _output.Add('"');
    }
}
