using System.Buffers;
using System.Globalization;
using System.Text;

namespace Synod.Hosting.Load;

/// <summary>
/// Any name as text that is safe for a terminal, and from which its bytes follow. A byte that belongs to no visible
/// character is written as <c>\xNN</c>.
/// </summary>
internal static class NameText
{
    private const int EscapeLength = 4;

    public static string Of(string name) => Of(Encoding.UTF8.GetBytes(name));

    public static string Of(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        while (!name.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(name, out var rune, out var length) == OperationStatus.Done && IsVisible(rune)
                && !TryReadEscape(name, out _))
            {
                text.Append(rune);
            }
            else
            {
                length = 1;
                text.Append(CultureInfo.InvariantCulture, $"\\x{name[0]:x2}");
            }
            name = name[length..];
        }
        return text.ToString();
    }

    public static byte[] BytesOf(string text)
    {
        List<byte> name = [];
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text); !rest.IsEmpty;)
        {
            var isEscape = TryReadEscape(rest, out var escaped);
            name.Add(isEscape ? escaped : rest[0]);
            rest = rest[(isEscape ? EscapeLength : 1)..];
        }
        return [.. name];
    }

    private static bool IsVisible(Rune rune) => Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    private static bool TryReadEscape(ReadOnlySpan<byte> text, out byte value)
    {
        value = 0;
        return text is [(byte)'\\', (byte)'x', var high, var low, ..]
            && char.IsAsciiHexDigit((char)high) && char.IsAsciiHexDigit((char)low)
            && byte.TryParse(text[2..EscapeLength], NumberStyles.AllowHexSpecifier, null, out value);
    }
}
