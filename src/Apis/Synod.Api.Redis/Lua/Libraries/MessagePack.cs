namespace Synod.Api.Redis.Lua.Libraries;

/// <summary><c>cmsgpack.pack</c>. It sorts the fields of a map, because their order in Redis is arbitrary.</summary>
internal sealed class MessagePacker(LuaState lua)
{
    /// <summary>A deeper table becomes nil, as in Redis.</summary>
    private const int DepthMax = 16;

    private readonly LuaText _output = new(lua);

    public static (string, LuaValue)[] All => BaseLibrary.Functions(
        ("pack", Pack),
        ("unpack", static call => MessageUnpacker.Unpack(call, 0, 0)),
        ("unpack_one", static call => MessageUnpacker.Unpack(call, 1, call.Integer(2, 0))),
        ("unpack_limit", static call => MessageUnpacker.Unpack(call, call.Integer(2), call.Integer(3, 0))));

    private static int Pack(LuaCall call)
    {
        var packer = call.Count > 0 ? new MessagePacker(call.Lua) : throw call.Error("MessagePack pack needs input.");
        for (var i = 1; i <= call.Count; i++)
        {
            packer.WriteValue(call[i], depth: 0);
        }
        return call.Return(packer._output.Finish());
    }

    private void WriteValue(LuaValue value, int depth)
    {
        lua.Work.Spend(2);
        if (value.String is { } text)
        {
            WriteLength(text.Length, text.Length < 32 ? 0xA0 : null, oneByte: 0xD9, twoBytes: 0xDA);
            _output.Add(text);
        }
        else if (value.IsNumber)
        {
            WriteNumber(value.Number);
        }
        else if (value.Table is { } table && depth < DepthMax)
        {
            WriteTable(table, depth);
        }
        else
        {
            Write(value.Kind switch { LuaKind.True => 0xC3, LuaKind.False => 0xC2, _ => 0xC0 });
        }
    }

    private void WriteTable(LuaTable table, int depth)
    {
        LuaState.RequireThreadStack();
        var (count, highest) = JsonEncoder.Survey(lua, table);
        var places = highest == count ? null : JsonEncoder.SortedPlaces(lua, table);
        WriteLength(count, count < 16 ? places is null ? 0x90 : 0x80 : null, oneByte: null,
            places is null ? 0xDC : 0xDE);
        for (var i = 0; i < count; i++)
        {
            if (places is not null)
            {
                WriteValue(table.PairAt(places[i]).Key, depth + 1);
            }
            WriteValue(places is null ? table.Get(lua, i + 1) : table.PairAt(places[i]).Value, depth + 1);
        }
    }

    private void WriteNumber(double number)
    {
        var whole = (long)number;
        if (!double.IsInteger(number) || number < long.MinValue || number >= -(double)long.MinValue)
        {
            var isSingle = (float)number == number;
            Write(
                isSingle ? 0xCA : 0xCB,
                isSingle ? BitConverter.SingleToInt32Bits((float)number)
                    : BitConverter.DoubleToInt64Bits(number), isSingle ? 4 : 8);
        }
        else if (whole is >= -32 and < 128)
        {
            Write((byte)whole);
        }
        else
        {
            var magnitude = whole < 0 ? (ulong)~whole << 1 : (ulong)whole;
            var power = magnitude <= byte.MaxValue ? 0 : magnitude <= ushort.MaxValue ? 1 : magnitude <= uint.MaxValue
                ? 2 : 3;
            Write((whole < 0 ? 0xD0 : 0xCC) + power, whole, 1 << power);
        }
    }

    /// <summary>
    /// The arguments are the codes for the sizes of a length. The code for four bytes follows that for two.
    /// </summary>
    private void WriteLength(int length, int? inCode, int? oneByte, int twoBytes)
    {
        var (code, bytes) = inCode is { } first ? (first + length, 0)
            : oneByte is { } second && length <= byte.MaxValue ? (second, 1)
            : length <= ushort.MaxValue ? (twoBytes, 2)
            : (twoBytes + 1, 4);
        Write(code, length, bytes);
    }

    private void Write(int code, long value = 0, int bytes = 0)
    {
        _output.Add((char)(byte)code);
        for (var shift = 8 * (bytes - 1); shift >= 0; shift -= 8)
        {
            _output.Add((char)(byte)(value >> shift));
        }
    }
}

/// <summary><c>cmsgpack.unpack</c>. As in Redis, it knows no binary and extension types.</summary>
internal sealed class MessageUnpacker(LuaCall call, string input, int position)
{
    private const string BadFormat = "Bad data format in input.";
    private const int ValueSteps = 4;

    private readonly LuaState _lua = call.Lua;
    private int _depth;

    private int Position => position;

    /// <summary>
    /// Unless both numbers are 0, the first result is the offset of the next value, or -1 at the end.
    /// </summary>
    public static int Unpack(LuaCall call, long countMax, long offset)
    {
        var (input, slot, isWhole) = (call.Text(1), call.Lua.Top, countMax == 0 && offset == 0);
        if (offset < 0 || countMax < 0 || offset > input.Length)
        {
            throw call.Error(offset > input.Length && countMax >= 0
                ? $"Start offset {offset} greater than input length {input.Length}."
                : $"Invalid request to unpack with offset of {offset} and limit of {countMax}.");
        }
        call.Lua.Push(default);
        var (unpacker, count) = (new MessageUnpacker(call, input, (int)offset), 0);
        for (; unpacker.Position < input.Length && (isWhole || count < countMax); count++)
        {
            call.Lua.Push(unpacker.ReadValue());
        }
        call.Lua[slot] = unpacker.Position == input.Length ? -1 : unpacker.Position;
        return isWhole ? count : count + 1;
    }

    /// <summary>The exception costs time for each level that it leaves.</summary>
    private LuaException Error(string message)
    {
        _lua.Work.Spend(LuaState.ErrorSteps * (long)_depth);
        return call.Error(message);
    }

    private LuaValue ReadValue()
    {
        _lua.Work.Spend(ValueSteps);
        var code = (int)Read(1);
        return code switch
        {
            0xC0 => default,
            0xC2 or 0xC3 => code == 0xC3,
            < 0x80 or >= 0xE0 => (long)(sbyte)code,
            0xCA => (double)BitConverter.UInt32BitsToSingle((uint)Read(4)),
            0xCB => BitConverter.UInt64BitsToDouble(Read(8)),
            >= 0xCC and <= 0xCF => (LuaValue)(double)Read(1 << (code - 0xCC)),
            >= 0xD0 and <= 0xD3 when 64 - (8 << (code - 0xD0)) is var unused =>
                (double)((long)(Read(1 << (code - 0xD0)) << unused) >> unused),
            (>= 0xA0 and <= 0xBF) or (>= 0xD9 and <= 0xDB) =>
                _lua.Memory.Count(Take(code <= 0xBF ? (ulong)code - 0xA0 : Read(1 << (code - 0xD9))).ToString()),
            <= 0x9F => ReadTable((ulong)code & 0x0F, isArray: code >= 0x90),
            >= 0xDC and <= 0xDF => ReadTable(Read(2 << (code & 1)), isArray: code <= 0xDD),
            _ => throw Error(BadFormat),
        };
    }

    private LuaValue ReadTable(ulong count, bool isArray)
    {
        LuaState.RequireThreadStack();
        var table = ++_depth <= JsonSettings.DepthMax ? new LuaTable(_lua) : throw Error(BadFormat);
        _lua.Push(table);
        for (var index = 1L; index <= (long)count; index++)
        {
            var key = isArray ? index : ReadValue();
            _lua.Push(key.IsNil || (key.IsNumber && double.IsNaN(key.Number))
                ? throw Error("table index is nil or NaN") : key);
            _lua.Push(ReadValue());
            table.Set(_lua, key, _lua[_lua.Top - 1]);
            _lua.SetTop(_lua.Top - 2);
        }
        _depth--;
        return _lua.Pop();
    }

    private ulong Read(int bytes)
    {
        var value = 0UL;
        foreach (var next in Take((ulong)bytes))
        {
            value = (value << 8) | next;
        }
        return value;
    }

    private ReadOnlySpan<char> Take(ulong bytes)
    {
        if (bytes > (ulong)(input.Length - position))
        {
            throw Error("Missing bytes in input.");
        }
        position += (int)bytes;
        return input.AsSpan(position - (int)bytes, (int)bytes);
    }
}
