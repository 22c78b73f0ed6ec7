using System.Xml.Linq;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Settings;

/// <summary>Reads a setting in full. Ignoring a part of it could open a bucket, or delete objects.</summary>
internal static class StrictXml
{
    public static S3Exception Malformed(string why) => new(400, "MalformedXML", why);

    /// <summary>Checks that an element has no text, and no children other than these.</summary>
    public static XElement Only(this XElement element, params string[] names)
    {
        if (element.Elements().FirstOrDefault(child => !names.Contains(child.Name.LocalName)) is { } other)
        {
            throw S3Exception.Unsupported($"the element {other.Name.LocalName} in {element.Name.LocalName}");
        }
        return element.Nodes().OfType<XText>().All(static text => string.IsNullOrWhiteSpace(text.Value))
            ? element
            : throw Malformed($"{element.Name.LocalName} takes elements, but has text.");
    }

    public static XElement Named(this XElement root, params string[] names) =>
        names.Contains(root.Name.LocalName) ? root : throw Malformed($"The root element must be {names[0]}.");

    public static XElement? One(this XElement parent, string name) => parent.All(name).Take(2).ToList() switch
    {
        [] => null,
        [var only] => only,
        _ => throw Malformed($"{name} is repeated in {parent.Name.LocalName}."),
    };

    /// <summary>The exact text, because spaces count in keys and tags.</summary>
    public static string? Exact(this XElement parent, string name) => parent.One(name) is { } one ? TextOf(one) : null;

    public static string? Word(this XElement parent, string name) => parent.Exact(name)?.Trim();

    public static string[] Words(this XElement parent, string name) =>
        [.. parent.All(name).Select(static element => TextOf(element).Trim())];

    public static long? Number(this XElement parent, string name, long least, long most = int.MaxValue) =>
        parent.Word(name) is not { } text ? null
        : S3Call.Number(text) is { } number && number >= least && number <= most ? number
        : throw S3Exception.Argument($"{name} must be a whole number from {least} to {most}.");

    public static bool Truth(this XElement parent, string name) => parent.Word(name)?.ToLowerInvariant() switch
    {
        null or "false" or "0" => false,
        "true" or "1" => true,
        _ => throw Malformed($"{name} must be true or false."),
    };

    private static string TextOf(XElement element) =>
        element.HasElements
            ? throw Malformed($"{element.Name.LocalName} takes text, but has elements.")
            : element.Value;
}
