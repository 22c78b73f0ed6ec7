using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Synod.TypedState.Indexes;

/// <summary>
/// Turns a JSON value into a text whose ordinal order is the order of the values. The text has a digit for its kind,
/// and ends with <see cref="End"/>. So several can be joined, and none is the prefix of another.
/// </summary>
internal static class IndexValue
{
    public const string End = "\0\0";
    public const string Null = "0" + End;

    /// <summary>It is after <see cref="Null"/>, and before all other values.</summary>
    public const string First = "1";

    public const char TextKind = '6';

    /// <summary>The character for the exponent 0. A double needs about 320 to each side.</summary>
    private const int ExponentZero = 0x4000;

    public static bool HasNull(string values) => values.Split(End).Contains("0");

    public static string Of(ReadOnlySpan<byte> json, bool isTime)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        return reader.TokenType switch
        {
            JsonTokenType.Null => Null,
            JsonTokenType.False => "1" + End,
            JsonTokenType.True => "2" + End,
            JsonTokenType.Number => OfNumber(Encoding.UTF8.GetString(json)),
            // A time without an offset counts as UTC, because the zones of the replicas can differ.
            JsonTokenType.String when isTime && reader.TryGetDateTime(out var time)
                && time.Kind == DateTimeKind.Unspecified => OfTime(time.Ticks),
            JsonTokenType.String when isTime && reader.TryGetDateTimeOffset(out var time) => OfTime(time.UtcTicks),
            JsonTokenType.String =>
                $"{TextKind}{reader.GetString()!.Replace("\0", "\0\uFFFF", StringComparison.Ordinal)}{End}",
            _ => $"8{Encoding.UTF8.GetString(json)}{End}",
        };
    }

    public static string OfTime(long utcTicks) => string.Create(CultureInfo.InvariantCulture, $"7{utcTicks:D19}{End}");

    /// <summary>The sign, the exponent, and the digits. It rounds nothing, and 1.0 equals 1.</summary>
    public static string OfNumber(string json)
    {
        var parts = json.TrimStart('-').Split('e', 'E');
        var (point, digits) = (parts[0].IndexOf('.', StringComparison.Ordinal), parts[0].Replace(".", null));
        var significant = digits.TrimStart('0');
        var exponent = (point < 0 ? digits.Length : point) - (digits.Length - significant.Length)
            + (parts is [_, var written] ? double.Parse(written, CultureInfo.InvariantCulture) : 0);
        var scale = (int)Math.Clamp(exponent, 1 - ExponentZero, ExponentZero - 1);
        significant = significant.TrimEnd('0');
        return significant.Length == 0 ? "4" + End
            : json[0] != '-' ? $"5{(char)(ExponentZero + scale)}{significant}{End}"
            : $"3{(char)(ExponentZero - scale)}{string.Concat(significant.Select(Complement))}~{End}";

        static char Complement(char digit) => (char)('9' - digit + '0');
    }
}
