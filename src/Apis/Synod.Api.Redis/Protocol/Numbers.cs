using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Synod.Api.Redis.Protocol;

/// <summary>Numbers as Redis reads and writes them.</summary>
internal static class Numbers
{
    private const int IntegerBytesMax = 20;

    /// <summary>Reads a whole number. Leading zeros, a plus sign and spaces are refused, as in Redis.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out long value)
    {
        value = 0;
        if (text.Length is 0 or > IntegerBytesMax
            || !Utf8Parser.TryParse(text, out value, out var used) || used != text.Length)
        {
            return false;
        }
        var digits = text[0] == (byte)'-' ? text[1..] : text;
        return digits[0] is >= (byte)'1' and <= (byte)'9' || (text.Length == 1 && digits[0] == (byte)'0');
    }

    /// <summary>Reads a floating-point number, also <c>inf</c> and <c>-inf</c>, but not NaN.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out double value)
    {
        var sign = text.StartsWith("-"u8) ? -1 : 1;
        var word = text.StartsWith("-"u8) || text.StartsWith("+"u8) ? text[1..] : text;
        if (Ascii.EqualsIgnoreCase(word, "inf"u8) || Ascii.EqualsIgnoreCase(word, "infinity"u8))
        {
            value = sign * double.PositiveInfinity;
            return true;
        }
        return double.TryParse(
            text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
            CultureInfo.InvariantCulture, out value) && double.IsFinite(value);
    }

    /// <summary>The shortest text that gives the same number when it is read.</summary>
    public static string TextOf(double value)
    {
        if (!double.IsFinite(value))
        {
            return value > 0 ? "inf" : value < 0 ? "-inf" : "nan";
        }
        return value == Math.Truncate(value) && Math.Abs(value) < 1e17
            ? ((long)value).ToString(CultureInfo.InvariantCulture)
            : value.ToString("R", CultureInfo.InvariantCulture).Replace("E", "e", StringComparison.Ordinal);
    }
}
