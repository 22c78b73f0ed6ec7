using System.Net;
using System.Text;
using System.Text.Unicode;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// The path and query of a request or of a copy source. Segments such as <c>..</c> are ordinary parts of a key.
/// </summary>
internal sealed class RequestTarget
{
    /// <summary>Such a parameter replaces a header in the answer to a get.</summary>
    public const string OverridePrefix = "response-";

    public const int KeyBytesMax = 1024;

    private static readonly string[] OptionalParameters =
    [
        "prefix", "delimiter", "marker", "continuation-token", "start-after", "key-marker", "version-id-marker",
        "upload-id-marker", "encoding-type", "fetch-owner", "max-keys", "versionId",
    ];

    /// <summary>These select the operation even with a value, so <c>?acl=null</c> cannot overwrite an object.</summary>
    private static readonly string[] Selectors =
    [
        "uploadId", "acl", "tagging", "retention", "legal-hold", "policy", "cors", "lifecycle", "versioning",
        "encryption", "replication", "website", "uploads", "versions", "delete", "attributes", "publicAccessBlock",
        "torrent",
    ];

    public RequestTarget(string raw)
    {
        (RawPath, var query) = Split(raw, '?');
        Path = Decode(RawPath);
        (Bucket, Key) = Split(Path.StartsWith('/') ? Path[1..] : Path, '/');
        CheckKey(Key);
        foreach (var parameter in query.Replace('+', ' ').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var (name, value) = Split(parameter, '=');
            if (!Query.TryAdd(Decode(name), Decode(value)))
            {
                throw S3Exception.Argument("A parameter of the query is repeated.");
            }
        }
    }

    public string RawPath { get; }

    public string Path { get; }

    /// <summary>The host of a target in absolute form, which replaces the header (RFC 9112 §3.2.2).</summary>
    public string? Authority { get; private init; }

    public string Bucket { get; private set; }

    public string Key { get; private set; }

    public bool HasBucketOfHost { get; private set; }

    /// <summary>Set for an unsigned get of an object. Pages add any parameter to such a link to avoid caches.</summary>
    public bool IsLink { get; set; }

    public Dictionary<string, string> Query { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The parameter that selects the operation, or null. Unknown ones count too; otherwise the deletion of an unknown
    /// setting would delete the bucket.
    /// </summary>
    public string? Subresource => Selectors.FirstOrDefault(Query.ContainsKey) ?? Query.FirstOrDefault(
        parameter => !IsLink && parameter.Value.Length == 0 && !OptionalParameters.Contains(parameter.Key)
            && !parameter.Key.StartsWith(OverridePrefix, StringComparison.Ordinal)
            && !QueryHeaders.IsHeader(parameter.Key)).Key;

    public string? this[string name] => Query.GetValueOrDefault(name);

    /// <summary>
    /// Reads the target of a request line, which has the absolute form if the client expects a proxy.
    /// </summary>
    public static RequestTarget OfRequest(string raw)
    {
        if (raw.StartsWith('/') || raw.Split("://", 2) is not [_, var rest])
        {
            return new RequestTarget(raw);
        }
        var end = rest.AsSpan().IndexOfAny('/', '?') is >= 0 and var at ? at : rest.Length;
        return new RequestTarget(rest[end..] is ['/', ..] ? rest[end..] : "/" + rest[end..])
        {
            Authority = rest[..end],
        };
    }

    /// <summary>Makes the whole path the key. The signature still covers the path as it was sent.</summary>
    public void UseBucketOfHost(string bucket)
    {
        (Bucket, Key, HasBucketOfHost) = (bucket, Path.StartsWith('/') ? Path[1..] : Path, true);
        CheckKey(Key);
    }

    /// <summary>A form has its key in a field.</summary>
    public void UseKey(string key) => CheckKey(Key = key);

    public static (string Before, string After) Split(string text, char separator) =>
        text.IndexOf(separator, StringComparison.Ordinal) is >= 0 and var at
            ? (text[..at], text[(at + 1)..])
            : (text, "");

    public static string EncodePath(string path) =>
        Uri.EscapeDataString(path).Replace("%2F", "/", StringComparison.Ordinal);

    public static void CheckKey(string key)
    {
        if (Encoding.UTF8.GetByteCount(key) > KeyBytesMax)
        {
            throw new S3Exception(400, "KeyTooLongError", $"A key has at most {KeyBytesMax} bytes.");
        }
    }

    public static string Decode(string text)
    {
        var encoded = Encoding.UTF8.GetBytes(text.Replace("+", "%2B", StringComparison.Ordinal));
        var bytes = WebUtility.UrlDecodeToBytes(encoded, 0, encoded.Length);
        return Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new S3Exception(400, "InvalidURI", "The address is not valid UTF-8.");
    }
}
