using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Synod.Contracts.Frames;

/// <summary>
/// The reason that a node sends when it refuses a peer: UTF-8, truncated to <see cref="BytesMax"/>. The receiver logs
/// it, so reading replaces control characters; otherwise a peer could forge log lines.
/// </summary>
internal static class RefusalText
{
    /// <summary>The longest text, in bytes.</summary>
    public const int BytesMax = 512;

    private const char Replacement = '?';

    /// <summary>Encodes the text. A long text is truncated between two characters.</summary>
    public static byte[] Write(string text)
    {
        Span<byte> bytes = stackalloc byte[BytesMax];
        _ = Utf8.FromUtf16(text, bytes, out _, out var written, replaceInvalidSequences: true);
        return bytes[..written].ToArray();
    }

    /// <summary>Decodes a text that a peer sent. The result is always one printable line.</summary>
    public static string Read(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetChars(bytes[..Math.Min(bytes.Length, BytesMax)].ToArray());
        for (var index = 0; index < text.Length; index++)
        {
            if (IsUnsafe(char.GetUnicodeCategory(text[index])))
            {
                text[index] = Replacement;
            }
        }
        return text.Length == 0 ? "no reason was given" : new string(text);
    }

    /// <summary>Whether a character could start a new line or reverse the direction of the text.</summary>
    private static bool IsUnsafe(UnicodeCategory category) => category is UnicodeCategory.Control
        or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
