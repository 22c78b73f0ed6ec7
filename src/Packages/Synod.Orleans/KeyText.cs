using System.Net;
using System.Text;
using Orleans.Runtime;

namespace Synod.Orleans;

/// <summary>Escapes the parts of a key, so that different ids never share a key, and no part has a slash.</summary>
internal static class KeyText
{
    // The default encoding gives all halves of surrogate pairs the same bytes.
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    public static string Of(string name) => Of(Strict.GetBytes(name));

    /// <summary>Two parts: the type and the key. Both can be any bytes.</summary>
    public static string Of(GrainId grain) => $"{Of(grain.Type.AsSpan().ToArray())}/{Of(grain.Key.AsSpan().ToArray())}";

    public static string NameOf(string part) => WebUtility.UrlDecode(part);

    public static GrainId GrainOf(string type, string key) =>
        new(new GrainType(BytesOf(type)), new IdSpan(BytesOf(key)));

    private static string Of(byte[] bytes) =>
        Encoding.ASCII.GetString(WebUtility.UrlEncodeToBytes(bytes, 0, bytes.Length));

    private static byte[] BytesOf(string part)
    {
        var escaped = Encoding.UTF8.GetBytes(part);
        return WebUtility.UrlDecodeToBytes(escaped, 0, escaped.Length);
    }
}
