namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>
/// Packs values as bytes for Redis's library <c>struct</c>. The option <c>s</c> ends with a zero, and <c>c0</c> has any
/// length. Sizes and byte order are those of x86-64 on every machine.
/// </summary>
internal sealed class BinaryFormat(LuaCall call)
{
    private const int IntegerBytesMax = 32;
    private const int ItemSteps = 8;

    private readonly string _format = call.Text(1);
    private int _index;
    private bool _isBigEndian;
    private int _alignment = 1;

    public static (string, LuaValue)[] Struct => BaseLibrary.Functions(
        ("pack", static call => new BinaryFormat(call).Pack()),
        ("unpack", static call => new BinaryFormat(call).Unpack()),
        ("size", static call => new BinaryFormat(call).Measure()));

    private int Measure()
    {
        var position = 0L;
        while (TryRead(position, out var kind, out var size, out var padding))
        {
            position += kind == 's' || (kind == 'c' && size == 0)
                ? throw call.Wrong(1, $"option '{(kind == 'c' ? "c0" : "s")}' has no fixed size")
                : padding + (long)size;
        }
        return call.Return(position);
    }

    private int Pack()
    {
        var (result, number) = (new LuaText(call.Lua), 1);
        while (TryRead(result.Length, out var kind, out var size, out var padding))
        {
            result.Add('\0', padding + (kind == 'x' ? 1 : 0));
            number += kind == 'x' ? 0 : 1;
            var text = kind is 's' or 'c' ? call.Text(number) : "";
            if (kind == 'c' && text.Length < size)
            {
                throw call.Wrong(number, "string too short");
            }
            if (kind is 'i' or 'u' or 'f')
            {
                var bits = BitsOf(number, kind, size);
                for (var i = 0; i < size; i++)
                {
                    var place = _isBigEndian ? size - 1 - i : i;
                    result.Add((char)(byte)(place < 8 ? bits >> (8 * place) : 0));
                }
            }
            result.Add(kind == 'c' && size > 0 ? text.AsSpan(0, size) : text);
            result.Add('\0', kind == 's' ? 1 : 0);
        }
        return call.Return(result.Finish());
    }

    private int Unpack()
    {
        var (lua, data, count) = (call.Lua, call.Text(2), 0);
        var position = call.Integer(3, 1) - 1;
        if (position < 0 || position > int.MaxValue)
        {
            throw position < 0 ? call.Wrong(3, "offset must be 1 or greater") : call.Wrong(2, "data string too short");
        }
        while (TryRead(position, out var kind, out var size, out var padding))
        {
            position += padding;
            var length = (long)size;
            if (kind == 'c' && size == 0)
            {
                length = count-- > 0 && LuaNumbers.Of(lua, lua.Pop()) is { } previous
                    ? LuaNumbers.Truncate(previous) : throw call.Error("format 'c0' needs a previous size");
            }
            else if (kind == 's')
            {
                length = position > data.Length ? -1 : data.AsSpan((int)position).IndexOf('\0');
                lua.Work.SpendCopy(length < 0 ? data.Length : length);
                length = length >= 0 ? length : throw call.Error("unfinished string in data");
            }
            var bytes = Take(length);
            position += kind == 's' ? 1 : 0;
            count += kind == 'x' ? 0 : call.Return(kind is 'i' or 'u' or 'f'
                ? NumberOf(ReadBits(bytes), kind, size) : lua.Memory.Count(bytes.ToString()));
        }
        return count + call.Return(position + 1);

        ReadOnlySpan<char> Take(long length) => length >= 0 && length <= data.Length - position
            ? data.AsSpan((int)((position += length) - length), (int)length)
            : throw call.Wrong(2, "data string too short");
    }

    private static long Extend(long bits, int size, bool isSigned) => size >= 8 ? bits
        : isSigned ? bits << (64 - (8 * size)) >> (64 - (8 * size)) : bits & ((1L << (8 * size)) - 1);

    private long BitsOf(int number, char kind, int size)
    {
        var value = call.Numeric(number);
        return kind == 'f'
            ? size == 4 ? BitConverter.SingleToInt32Bits((float)value.Number)
                : BitConverter.DoubleToInt64Bits(value.Number)
            : !value.IsInteger && value.Number >= long.MaxValue
            ? (long)(ulong)value.Number : LuaNumbers.Truncate(value);
    }

    private static LuaValue NumberOf(long bits, char kind, int size) =>
        kind == 'f' ? size == 4 ? BitConverter.Int32BitsToSingle((int)bits) : BitConverter.Int64BitsToDouble(bits)
        : kind == 'u' && bits < 0 ? (LuaValue)(double)(ulong)bits : (LuaValue)Extend(bits, size, kind == 'i');

    private long ReadBits(ReadOnlySpan<char> bytes)
    {
        var bits = 0L;
        for (var i = 0; i < bytes.Length; i++)
        {
            bits = (bits << 8) + bytes[_isBigEndian ? i : ^(i + 1)];
        }
        return bits;
    }

    /// <summary>
    /// Reads the next item. Its kind is i, u or f for a number, c or s for a string, or x for a gap.
    /// </summary>
    private bool TryRead(long position, out char kind, out int size, out int padding)
    {
        (kind, size) = (' ', 0);
        while (kind == ' ' && _index < _format.Length)
        {
            var letter = _format[_index++];
            (kind, size) = letter switch
            {
                'b' or 'B' => ('i', 1),
                'h' or 'H' => ('i', 2),
                'l' or 'L' or 'T' => ('i', 8),
                'i' or 'I' => ('i', ReadSize(4, IntegerBytesMax)),
                'f' => ('f', 4),
                'd' => ('f', 8),
                'x' => ('x', 1),
                'c' => ('c', ReadSize(1, int.MaxValue)),
                's' => ('s', 0),
                ' ' or '<' or '>' or '=' or '!' => (' ', 0),
                _ => throw call.Wrong(1, $"invalid format option '{letter}'"),
            };
            call.Lua.Work.Spend(ItemSteps + (kind == 'c' ? 0 : size));
            kind = kind == 'i' && char.IsAsciiLetterUpper(letter) ? 'u' : kind;
            _isBigEndian = letter is '<' or '>' or '=' ? letter == '>' : _isBigEndian;
            _alignment = letter != '!' ? _alignment : ReadSize(8, int.MaxValue) is var given && int.IsPow2(given)
                ? given : throw call.Error("alignment is not a power of 2");
        }
        var unit = kind == 'c' || size == 0 ? 1 : Math.Min(size, _alignment);
        padding = (unit - (int)(position & (unit - 1))) & (unit - 1);
        return kind != ' ';
    }

    private int ReadSize(int otherwise, int max)
    {
        var (start, size) = (_index, 0L);
        for (; _index < _format.Length && char.IsAsciiDigit(_format[_index]); _index++)
        {
            call.Lua.Work.Spend(1);
            size = (10 * size) + _format[_index] - '0' is var next && next <= max ? next
                : throw call.Error($"integral size is larger than limit of {max}");
        }
        return _index == start ? otherwise : (int)size;
    }
}
