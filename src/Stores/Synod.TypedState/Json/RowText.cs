using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Synod.TypedState.Json;

/// <summary>Converts between the bytes of a row and a tree that upgrades can change.</summary>
internal static class RowText
{
    /// <summary>The writer of .NET has this limit. The options of the application usually have a lower one.</summary>
    private const int DepthMax = 1000;

    private static readonly JsonSerializerOptions s_readable =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = DepthMax };

    public static JsonNode? Parse(byte[] json) => JsonNode.Parse(json, null, new() { MaxDepth = DepthMax });

    public static byte[] BytesOf(JsonNode? node) => Encoding.UTF8.GetBytes(node?.ToJsonString() ?? "null");

    /// <summary>A value for a message. Letters outside ASCII stay readable, and line breaks are escaped.</summary>
    public static string Shown(JsonNode? node) => node?.ToJsonString(s_readable) ?? "null";

    /// <summary>A reader at the first token.</summary>
    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = DepthMax });
        reader.Read();
        return reader;
    }

    /// <summary>A number that a function has set can only be cast to its own type, but a parsed one to any.</summary>
    public static JsonNode? Reparsed(JsonNode? node) => Parse(BytesOf(node));
}
