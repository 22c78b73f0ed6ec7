using System.Globalization;

namespace Synod.Api.Redis.Lua;

/// <summary>Converts between numbers and texts as the C library does for Redis.</summary>
internal static class LuaNumbers
{
    public const string Spaces = " \t\n\v\f\r";

    /// <summary>Up to here, a double holds every whole number.</summary>
    public const long ExactMax = 1L << 53;

    /// <summary>No double has more significant decimal digits.</summary>
    private const int DigitsMax = 767;

    private const int ConversionSteps = 12;
    private const int FractionSteps = 100;

    /// <summary>The number that a value is or spells, or null.</summary>
    public static LuaValue? Of(LuaState lua, in LuaValue value)
    {
        if (value.String is not { } text)
        {
            return value.IsNumber ? value : default(LuaValue?);
        }
        lua.Work.Spend(ConversionSteps + (3L * text.Length));
        return Parse(text.AsSpan().Trim(Spaces));
    }

    /// <summary>Converts as C does on x86, where a number outside the range becomes the lowest integer.</summary>
    public static long Truncate(in LuaValue number) =>
        number.IsInteger
            ? number.Integer : Math.Abs(number.Number) < -(double)long.MinValue ? (long)number.Number : long.MinValue;

    /// <summary>C's <c>fmod</c>, whose time grows with the quotient's exponent.</summary>
    public static double Remainder(LuaState lua, double x, double y)
    {
        lua.Work.Spend(Math.Clamp((long)Math.ILogB(x) - Math.ILogB(y), 0, 2100));
        return x % y;
    }

    /// <summary>
    /// Reads a whole text as a number. A whole number keeps all its digits until arithmetic rounds it.
    /// </summary>
    public static LuaValue? Parse(ReadOnlySpan<char> text)
    {
        if (ReadPrefix(text, out var number) != text.Length || text.IsEmpty)
        {
            return null;
        }
        var (sign, digits) = (text[0] == '-' ? -1 : 1, text[0] is '-' or '+' ? 1 : 0);
        if (text[digits..] is ['0', 'x' or 'X', .. var hex]
            && long.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var bits)
            && bits > 0)
        {
            return unchecked(sign * bits);
        }
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer)
            && (integer != 0 || sign > 0) ? (LuaValue)integer : number;
    }

    /// <summary>Reads the start of a text as <c>strtod</c> does. Returns the length of the number, or 0.</summary>
    public static int ReadPrefix(ReadOnlySpan<char> text, out double number)
    {
        var (sign, start) = (text is ['-', ..] ? -1.0 : 1.0, text is ['-' or '+', ..] ? 1 : 0);
        var rest = text[start..];
        foreach (var word in (ReadOnlySpan<string>)["infinity", "inf", "nan"])
        {
            if (rest is [> '9', ..] && rest.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            {
                number = double.CopySign(word == "nan" ? double.NaN : double.PositiveInfinity, sign);
                return start + word.Length;
            }
        }
        var isHex = rest is ['0', 'x' or 'X', var first, ..] && (char.IsAsciiHexDigit(first) || first == '.');
        var (end, digits, point, mantissa) = (isHex ? 2 : 0, 0, -1, 0.0);
        for (; end < rest.Length; end++)
        {
            if (isHex ? char.IsAsciiHexDigit(rest[end]) : char.IsAsciiDigit(rest[end]))
            {
                (digits, mantissa) = (digits + 1, ((isHex ? 16 : 10) * mantissa) + DigitOf(rest[end]));
            }
            else if (rest[end] != '.' || point >= 0)
            {
                break;
            }
            point = rest[end] == '.' ? digits : point;
        }
        var (exponent, isPlain) = (0.0, point < 0 && mantissa < ExactMax);
        if (digits > 0 && end < rest.Length && (rest[end] | ' ') == (isHex ? 'p' : 'e'))
        {
            var from = end + (rest[end..] is [_, '-' or '+', ..] ? 2 : 1);
            var length = rest[from..].IndexOfAnyExceptInRange('0', '9') is >= 0 and var other
                ? other : rest.Length - from;
            if (length > 0)
            {
                exponent = double.Parse(rest[(end + 1)..(from + length)], provider: CultureInfo.InvariantCulture);
                (end, isPlain) = (from + length, false);
            }
        }
        number = sign * (digits == 0 || isPlain ? mantissa
            : isHex ? Math.ScaleB(mantissa, (int)(exponent - (point < 0 ? 0 : 4.0 * (digits - point))))
            : double.Parse(rest[..end], NumberStyles.Float, CultureInfo.InvariantCulture));
        return digits == 0 ? 0 : start + end;
    }

    /// <summary>The value of a digit or letter, or 36.</summary>
    public static int DigitOf(char digit) =>
        char.IsAsciiDigit(digit) ? digit - '0' : char.IsAsciiLetter(digit) ? (digit | ' ') - 'a' + 10 : 36;

    /// <summary>
    /// Shows a number with 14 digits. An exact whole number keeps all, because scripts build unique names of them.
    /// </summary>
    public static string TextOf(LuaState lua, in LuaValue number)
    {
        lua.Work.Spend(ConversionSteps / 2);
        if (number.TryGetWhole(out var whole) && (number.IsInteger || whole is > -ExactMax and < ExactMax))
        {
            return whole.ToString(CultureInfo.InvariantCulture);
        }
        return Format(lua, number.Number, 'g', 14);
    }

    /// <summary>
    /// The conversions e, f and g of <c>printf</c>. The sign of NaN depends on the processor, so it has none.
    /// </summary>
    public static string Format(LuaState lua, double number, char conversion, int precision, bool keepsPoint = false)
    {
        var sign = double.IsNegative(number) ? "-" : "";
        if (!double.IsFinite(number))
        {
            return double.IsNaN(number) ? "nan" : sign + "inf";
        }
        precision = conversion == 'g' ? Math.Max(precision, 1) - 1 : precision;
        var (digits, exponent) = Round(lua, Math.Abs(number), precision, isFixed: conversion == 'f');
        var isFixed = conversion == 'f' || (conversion == 'g' && exponent >= -4 && exponent <= precision);
        var (before, after) =
            !isFixed ? (1, precision) : (exponent + 1, conversion == 'g' ? precision - exponent : precision);
        digits = (new string('0', Math.Max(0, 1 - before)) + digits).PadRight(Math.Max(before, 1) + after, '0');
        var fraction = digits.Substring(Math.Max(before, 1), after);
        fraction = conversion == 'g' && !keepsPoint ? fraction.TrimEnd('0') : fraction;
        return sign + digits[..Math.Max(before, 1)] + (fraction != "" || keepsPoint ? "." : "") + fraction
            + (isFixed ? "" : exponent.ToString("'e+'00;'e-'00", CultureInfo.InvariantCulture));
    }

    /// <summary>Rounds to some places after the point or after the first digit. A tie goes to the even digit.</summary>
    private static (string Digits, int Exponent) Round(LuaState lua, double number, int places, bool isFixed)
    {
        var estimate = isFixed && number >= 1 ? (Math.ILogB(number) / 3) + 1 : 0;
        var (digits, exponent) = DigitsOf(lua, number, places + estimate + 3);
        var kept = places + 1 + (isFixed ? exponent : 0);
        if (kept >= 0 && digits[kept..].TrimEnd('0') == "5")
        {
            // These digits are rounded, so only all of them tell on which side of the half the number is.
            (digits, exponent) = DigitsOf(lua, number, DigitsMax);
        }
        kept = places + 1 + (isFixed ? exponent : 0);
        if (kept < 0)
        {
            return ("0", 0);
        }
        var rounded = ("0" + digits[..kept]).ToCharArray();
        if (string.CompareOrdinal(digits[kept..].TrimEnd('0'), "5") is var order and >= 0
            && (order > 0 || rounded[^1] % 2 == 1))
        {
            var last = rounded.AsSpan().LastIndexOfAnyExcept('9');
            rounded[last]++;
            rounded.AsSpan(last + 1).Fill('0');
        }
        return rounded[0] == '0' ? (new string(rounded.AsSpan(1)), exponent) : (new string(rounded), exponent + 1);
    }

    private static (string Digits, int Exponent) DigitsOf(LuaState lua, double number, int places)
    {
        // The conversion computes with integers that have about as many bits as the exponent says.
        var bits = number == 0 ? 0 : Math.Abs(Math.ILogB(number));
        lua.Work.Spend(FractionSteps + (places * (1 + (bits / 128))) + (bits / 8));
        var text = number.ToString("E" + places.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);
        return (text[0] + text[2..(places + 2)],
            int.Parse(text.AsSpan(places + 3), provider: CultureInfo.InvariantCulture));
    }
}
