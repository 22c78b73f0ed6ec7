using System.Buffers;
using System.Globalization;
using System.Text;

namespace Synod.Hosting.Audit;

/// <summary>
/// What an action concerns, such as <c>user:alice,role:app</c>. It has no space, quote, equals sign or invisible
/// character, so no name can forge a field or a line.
/// </summary>
internal readonly struct AuditObject
{
    public const string Nothing = "-";

    /// <summary>A longer name is cut, and ends with <c>%...</c>.</summary>
    private const int NameBytesMax = 1024;

    private readonly string? _text;

    private AuditObject(string text) => _text = text;

    public static AuditObject Of(string kind, ReadOnlySpan<byte> name) => default(AuditObject).And(kind, name);

    public static AuditObject Of(string kind, string? name) => default(AuditObject).And(kind, name);

    /// <summary>Writes the bytes of all characters that are not plain as in a URL: a space is <c>%20</c>.</summary>
    public static string Escape(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        for (var rest = name[..Math.Min(name.Length, NameBytesMax)]; !rest.IsEmpty;)
        {
            if (Rune.DecodeFromUtf8(rest, out var rune, out var length) == OperationStatus.Done && IsPlain(rune))
            {
                text.Append(rune.ToString());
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

    /// <summary>Adds a part, unless its name is empty.</summary>
    public AuditObject And(string kind, ReadOnlySpan<byte> name) =>
        name.IsEmpty ? this : new($"{_text}{(_text is null ? "" : ",")}{kind}:{Escape(name)}");

    public AuditObject And(string kind, string? name) => And(kind, Encoding.UTF8.GetBytes(name ?? ""));

    public override string ToString() => _text ?? Nothing;

    private static bool IsPlain(Rune rune) => rune.IsAscii
        ? rune.Value is > ' ' and <= '~' and not ('%' or '"' or '\\' or '=' or ',')
        : Rune.IsLetterOrDigit(rune);
}
