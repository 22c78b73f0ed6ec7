using System.Buffers;
using System.Globalization;
using System.Text;

namespace Synod.Node.Logging;

/// <summary>Makes a client's name or key safe for the log, so that it cannot forge a field or a line.</summary>
internal static class LogText
{
    public const string Nothing = "-";

    /// <summary>A longer name is cut, and ends with <c>%...</c>.</summary>
    private const int NameBytesMax = 1024;

    /// <summary>Writes the bytes of all characters that are not plain as in a URL: a space is <c>%20</c>.</summary>
    public static string Escape(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        for (var rest = name[..Math.Min(name.Length, NameBytesMax)]; !rest.IsEmpty;)
        {
            if (Rune.DecodeFromUtf8(rest, out var rune, out var length) == OperationStatus.Done && IsPlain(rune))
            {
                text.Append(rune);
            }
            else
            {
                length = 1;
                text.Append(CultureInfo.InvariantCulture, $"%{rest[0]:X2}");
            }
            rest = rest[length..];
        }
        return name.Length > NameBytesMax ? $"{text}%..." : text.Equals(Nothing) ? "%2D" : text.ToString();
    }

    /// <summary>Like <see cref="Escape"/>, but an empty name is <see cref="Nothing"/>.</summary>
    public static string Of(ReadOnlySpan<byte> name) => name.IsEmpty ? Nothing : Escape(name);

    public static string Of(string name) => Of(Encoding.UTF8.GetBytes(name));

    /// <summary>
    /// Makes a sentence safe that can contain a client's text. It keeps its spaces, but can have no field or line.
    /// </summary>
    public static string Sentence(string text) => string.Concat(text.Select(static character =>
        character == '=' || char.IsControl(character) ? $"%{(int)character:X2}" : $"{character}"));

    private static bool IsPlain(Rune rune) => rune.IsAscii
        ? rune.Value is > ' ' and <= '~' and not ('%' or '"' or '\\' or '=' or ',')
        : Rune.IsLetterOrDigit(rune);
}
