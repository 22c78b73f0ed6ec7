using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Synod.Api.Redis.Lua.Libraries;

/// <summary>The library <c>string</c>.</summary>
internal static class StringLibrary
{
    private const int ConversionSteps = 48;
    private const int RangeSteps = 8;
    private const ushort Letters = 26;
    private const ushort CaseBit = 0x20;

    public static (string, LuaValue)[] All => BaseLibrary.Functions(
        ("len", static call => call.Return(call[1].Length ?? call.Text(1).Length)),
        ("sub", static call => call.Return(Slice(call, call.Integer(2), call.Integer(3, -1)))),
        ("lower", static call => Rewrite(call, static text => SwapCase(text, 'A'))),
        ("upper", static call => Rewrite(call, static text => SwapCase(text, 'a'))),
        ("reverse", static call => Rewrite(call, static text => text.Reverse())),
        ("byte", Bytes), ("char", Characters), ("rep", Repeat), ("format", Format),
        ("find", static call => PatternFunctions.Find(call, returnsPlace: true)),
        ("match", static call => PatternFunctions.Find(call, returnsPlace: false)),
        ("gmatch", PatternFunctions.Iterate), ("gfind", PatternFunctions.Iterate), ("gsub", PatternFunctions.Replace));

    /// <summary>Resolves a position that can count from the end. The result can be outside the text.</summary>
    public static long PositionOf(long position, int length) =>
        position < 0 ? Math.Max(0, position + length + 1) : position;

    private static LuaValue Slice(LuaCall call, long first, long last)
    {
        var (start, length) = RangeOf(call, first, last);
        return LazyString.Cut(call.Lua, call[1].IsNumber ? call.Text(1) : call[1], start, length);
    }

    private static (int Start, int Length) RangeOf(LuaCall call, long first, long last)
    {
        call.Lua.Work.Spend(RangeSteps);
        var length = call[1].Length ?? call.Text(1).Length;
        (first, last) = (Math.Max(PositionOf(first, length), 1), Math.Min(PositionOf(last, length), length));
        return first > last ? default : ((int)first - 1, (int)(last - first + 1));
    }

    private static int Rewrite(LuaCall call, Action<Span<char>> change)
    {
        var text = call.Text(1);
        call.Lua.Work.SpendCopy(text.Length);
        call.Lua.Memory.Count(LuaMemory.StringBytes + text.Length);
        return call.Return(string.Create(text.Length, (text, change), static (result, source) =>
        {
            source.text.CopyTo(result);
            source.change(result);
        }));
    }

    /// <summary>Changes the case of the 26 letters from one on.</summary>
    private static void SwapCase(Span<char> text, char first)
    {
        var blocks = MemoryMarshal.Cast<char, Vector<ushort>>(text);
        foreach (ref var block in blocks)
        {
            block ^= Vector.LessThan(block - new Vector<ushort>(first), new Vector<ushort>(Letters))
                & new Vector<ushort>(CaseBit);
        }
        foreach (ref var next in text[(blocks.Length * Vector<ushort>.Count)..])
        {
            next ^= (char)((uint)(next - first) < Letters ? CaseBit : 0);
        }
    }

    private static int Bytes(LuaCall call)
    {
        var first = call.Integer(2, 1);
        var (start, length) = RangeOf(call, first, call.Integer(3, first));
        var bytes = (call[1].Reference as LazyString)?.Copy(start, length) ?? call.Text(1).AsSpan(start, length);
        foreach (var next in bytes)
        {
            call.Lua.Push((long)next);
        }
        return bytes.Length;
    }

    private static int Characters(LuaCall call)
    {
        var text = new LuaText(call.Lua);
        for (var i = 1; i <= call.Count; i++)
        {
            text.Add(call.Integer(i) is >= 0 and <= byte.MaxValue and var code
                ? (char)code : throw call.Wrong(i, "invalid value"));
        }
        return call.Return(text.Finish());
    }

    private static int Repeat(LuaCall call)
    {
        var (text, count, separator) = (call.Text(1), Math.Clamp(call.Integer(2), 0, int.MaxValue), call.Text(3, ""));
        var length = Math.Max(0, (count * (text.Length + separator.Length)) - separator.Length);
        call.Lua.Memory.Count(LuaMemory.StringBytes + length);
        return call.Return(string.Create((int)length, (text, separator), static (result, parts) =>
        {
            parts.text.CopyTo(result);
            var filled = Math.Min(parts.text.Length + parts.separator.Length, result.Length);
            parts.separator.AsSpan(0, filled - parts.text.Length).CopyTo(result[parts.text.Length..]);
            for (; filled < result.Length; filled *= 2)
            {
                result[..Math.Min(filled, result.Length - filled)].CopyTo(result[filled..]);
            }
        }));
    }

    private static int Format(LuaCall call)
    {
        var (lua, first) = (call.Lua, call.Lua.Top);
        var (rest, result, number) = (call.Text(1).AsMemory(), new LuaText(lua), 1);
        lua.Work.Spend(rest.Length / 16);
        while (rest.Span.IndexOf('%') is >= 0 and var start)
        {
            lua.Work.Spend(ConversionSteps);
            result.Add(rest.Span[..start]);
            var form = rest.Span[(start + 1)..];
            if (form is ['%', ..])
            {
                result.Add('%');
                rest = rest[(start + 2)..];
                continue;
            }
            if (++number > call.Count)
            {
                throw call.Wrong(number, "no value");
            }
            var flags = form[..(form.IndexOfAnyExcept("-+ #0") is >= 0 and var end ? end : form.Length)];
            form = flags.Length <= 5 ? form[flags.Length..] : throw call.Error("invalid format (repeated flags)");
            var (width, precision) = (ReadDigits(call, ref form), -1);
            if (form is ['.', ..])
            {
                form = form[1..];
                precision = ReadDigits(call, ref form);
            }
            var conversion = form.IsEmpty ? '\0' : form[0];
            if (conversion == 's' && precision < 0 && call[number].Length >= LazyString.LengthMin)
            {
                // The result shares the bytes of a long string. Its pieces wait on the stack.
                lua[lua.Top - 1] = result.Finish();
                lua.Push(call[number]);
                (result, rest) = (new LuaText(lua), rest[^(form.Length - 1)..]);
                continue;
            }
            var (prefix, text) = Convert(call, number, conversion, flags, precision, result);
            var padding = conversion == 'q' ? 0 : Math.Max(0, width - prefix.Length - text.Length);
            var hasZeros = flags.Contains('0') && !flags.Contains('-') && conversion is not ('s' or 'c')
                && ((conversion | ' ') is 'e' or 'f' or 'g' ? char.IsAsciiDigit(text[0]) : precision < 0);
            result.Add(' ', hasZeros || flags.Contains('-') ? 0 : padding);
            result.Add(prefix);
            result.Add('0', hasZeros ? padding : 0);
            result.Add(text);
            result.Add(' ', flags.Contains('-') ? padding : 0);
            rest = rest[^(form.Length - 1)..];
        }
        result.Add(rest.Span);
        lua[lua.Top - 1] = result.Finish();
        return call.Return(LuaOperators.Concat(lua, first));
    }

    private static int ReadDigits(LuaCall call, ref ReadOnlySpan<char> form)
    {
        var value = 0;
        for (var count = 0; form is [>= '0' and <= '9', ..]; count++, form = form[1..])
        {
            value = count < 2
                ? (10 * value) + form[0] - '0' : throw call.Error("invalid format (width or precision too long)");
        }
        return value;
    }

    /// <summary>Returns the sign or other prefix of one conversion, and its text.</summary>
    private static (string Prefix, string Text) Convert(
        LuaCall call, int number, char conversion, ReadOnlySpan<char> flags, int precision, LuaText result)
    {
        string text;
        switch (conversion)
        {
            case 'c':
                return ("", ((char)(byte)call.Integer(number)).ToString());
            case 's':
                text = BaseLibrary.Show(call.Lua, call[number]).String ?? throw call.WrongType(number, "string");
                return ("", precision >= 0 && precision < text.Length ? text[..precision] : text);
            case 'q' when call[number].Kind <= LuaKind.True:
                return ("", BaseLibrary.Show(call.Lua, call[number]).String!);
            case 'q':
                Quote(call.Text(number), result);
                return ("", "");
            case 'o' or 'u' or 'x' or 'X':
                var value = call.Numeric(number);
                var bits = !value.IsInteger && value.Number >= long.MaxValue
                    ? (long)(ulong)value.Number : LuaNumbers.Truncate(value);
                text = Pad(conversion == 'o' ? System.Convert.ToString(bits, 8)
                    : ((ulong)bits).ToString(conversion == 'u' ? "d" : $"{conversion}", CultureInfo.InvariantCulture),
                    precision);
                return (!flags.Contains('#') || bits == 0 || conversion == 'u' ? ""
                    : conversion != 'o' ? $"0{conversion}" : text[0] == '0' ? "" : "0", text);
            case 'd' or 'i':
                text = call.Integer(number).ToString(CultureInfo.InvariantCulture);
                break;
            case 'e' or 'E' or 'f' or 'g' or 'G':
                text = LuaNumbers.Format(
                    call.Lua, call.Number(number), (char)(conversion | ' '), precision < 0 ? 6 : precision,
                        flags.Contains('#'));
                (text, precision) = (conversion is 'E' or 'G' ? text.ToUpperInvariant() : text, -1);
                break;
            default:
                throw call.Error($"invalid option '%{(conversion == '\0' ? "" : conversion)}' to 'format'");
        }
        return (text[0] == '-' ? "-" : flags.Contains('+') ? "+" : flags.Contains(' ') ? " " : "",
            Pad(text.TrimStart('-'), precision));
    }

    private static string Pad(string digits, int precision) =>
        precision < 0 ? digits : digits.TrimStart('0').PadLeft(precision, '0');

    private static void Quote(ReadOnlySpan<char> text, LuaText result)
    {
        result.Add('"');
        for (; text.IndexOfAny("\"\\\n\r\0") is >= 0 and var end; text = text[(end + 1)..])
        {
            result.Add(text[..end]);
            result.Add('\\');
            result.Add(text[end] == '\r' ? "r" : text[end] == '\0' ? "000" : text.Slice(end, 1));
        }
        result.Add(text);
        result.Add('"');
    }
}
