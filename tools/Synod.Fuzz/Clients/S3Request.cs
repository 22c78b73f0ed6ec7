using System.Text;

namespace Synod.Fuzz.Clients;

/// <summary>
/// A request of an S3 client in a short form of HTTP: method and target, headers, an empty line, and the body. Lines of
/// the head end with a line feed.
/// </summary>
internal sealed record S3Request(string Method, string Target, List<(string Name, string Value)> Headers, byte[] Body)
{
    /// <summary>Returns null if the HTTP server would refuse the request before the API sees it.</summary>
    public static S3Request? Parse(string latin1)
    {
        var end = latin1.IndexOf("\n\n", StringComparison.Ordinal);
        var body = end < 0 ? [] : Encoding.Latin1.GetBytes(latin1[(end + 2)..]);
        var head = Encoding.Latin1.GetBytes(end < 0 ? latin1 : latin1[..end]);
        var lines = Encoding.UTF8.GetString(head).Split('\n');
        if (lines[0].Split(' ') is not [[_, ..] method, ['/', ..] target] || !method.All(char.IsAsciiLetterUpper)
            || !Ascii.IsValid(target) || !System.Text.Unicode.Utf8.IsValid(head) || head.AsSpan().ContainsAny("\0\r"u8))
        {
            return null;
        }
        List<(string Name, string Value)> headers = [];
        foreach (var line in lines.Skip(1))
        {
            if (line.Split(':', 2) is not [[_, ..] name, var value] || name.Any(static c => c is <= ' ' or > '~'))
            {
                return null;
            }
            headers.Add((name.ToLowerInvariant(), value.Trim(' ', '\t')));
        }
        headers.RemoveAll(static header => header.Name is "host" or "content-length" or "transfer-encoding");
        return new S3Request(method, target, [("host", "localhost"), .. headers], body);
    }

    /// <summary>The values of a header, joined by commas; null if it is missing.</summary>
    public string? this[string name] => Headers.Exists(header => header.Name == name)
        ? string.Join(',', Headers.Where(header => header.Name == name).Select(static header => header.Value))
        : null;
}
