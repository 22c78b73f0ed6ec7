using System.Text;
using Synod.Node.Logging;

namespace Synod.Hosting.Audit;

/// <summary>
/// What an action concerns, such as <c>user:alice,role:app</c>. It has no space, quote, equals sign or invisible
/// character, so no name can forge a field or a line.
/// </summary>
internal readonly struct AuditObject
{
    private readonly string? _text;

    private AuditObject(string text) => _text = text;

    public static AuditObject Of(string kind, ReadOnlySpan<byte> name) => default(AuditObject).And(kind, name);

    public static AuditObject Of(string kind, string? name) => default(AuditObject).And(kind, name);

    /// <summary>Adds a part, unless its name is empty.</summary>
    public AuditObject And(string kind, ReadOnlySpan<byte> name) =>
        name.IsEmpty ? this : new($"{_text}{(_text is null ? "" : ",")}{kind}:{LogText.Escape(name)}");

    public AuditObject And(string kind, string? name) => And(kind, Encoding.UTF8.GetBytes(name ?? ""));

    public override string ToString() => _text ?? LogText.Nothing;
}
