using System.Globalization;
using System.Text;
using System.Text.Unicode;
using System.Xml;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Protocol;

/// <summary>The XML of requests and answers.</summary>
internal static class Xml
{
    public const string ContentType = "application/xml";
    public const string OwnerId = "synod";

    private const int BytesMax = 3 << 20;
    private const int DepthMax = 8;
    private const int NodesMax = 200_000;

    /// <summary>The longest tag with its text. A key in which every character is escaped fits.</summary>
    private const int TagBytesMax = 16 << 10;

    private static readonly XNamespace Namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

    // Keys can contain control characters.
    private static readonly XmlWriterSettings Writing = new()
    {
        Encoding = new UTF8Encoding(false),
        CheckCharacters = false,
        NewLineHandling = NewLineHandling.Entitize,
    };

    private static readonly XmlReaderSettings Reading = new() { CheckCharacters = false };

    /// <summary>Creates an element, or nothing for null.</summary>
    public static XElement? Of(string name, object? value) => value switch
    {
        null => null,
        DateTimeOffset time => new(name, time.ToString("yyyy-MM-dd'T'HH:mm:ss'.000Z'", CultureInfo.InvariantCulture)),
        _ => new(name, value),
    };

    public static string Quote(string etag) => $"\"{etag}\"";

    /// <summary>Everything has the same owner, because roles decide the access.</summary>
    public static XElement Owner(string name = "Owner") => new(name, Of("ID", OwnerId), Of("DisplayName", OwnerId));

    public static XElement Of(Field checksum) => new(Checksum.ElementOf(checksum.Name), checksum.Value);

    public static XElement[] Checksums(ObjectVersion version) => StoredChecksums.Of(version) is { } checksum
        ? [Of(checksum), new("ChecksumType", StoredChecksums.TypeOf(checksum))]
        : [];

    /// <summary>How listings name a checksum without its value.</summary>
    public static XElement[] ChecksumKind(string header, string type) =>
        [new("ChecksumAlgorithm", header[Checksum.Prefix.Length..].ToUpperInvariant()), new("ChecksumType", type)];

    public static IEnumerable<XElement> All(this XElement parent, string name) =>
        parent.Elements().Where(element => element.Name.LocalName == name);

    public static string? Text(this XElement parent, string name) => parent.All(name).FirstOrDefault()?.Value;

    public static XElement InNamespace(XElement root)
    {
        foreach (var element in root.DescendantsAndSelf())
        {
            element.Name = Namespace + element.Name.LocalName;
        }
        return root;
    }

    public static async Task<XElement> ReadAsync(S3Call call, bool checksumIsOfBody = true)
    {
        using var body = new RequestBody(call, checksumIsOfBody);
        var received = await body.ReceiveAsync(
            call, body.Length <= BytesMax ? (int)body.Length : throw S3Exception.MalformedXml());
        await body.FinishAsync();
        return Load(received.Content.ToArray());
    }

    public static XElement Parse(string text) => Load(Encoding.UTF8.GetBytes(text));

    public static XElement Load(byte[] bytes)
    {
        if (!Utf8.IsValid(bytes) || HasLongTag(bytes))
        {
            throw new XmlException();
        }
        using var probe = Open(bytes);
        for (var nodes = 0; probe.Read(); nodes++)
        {
            // The text of an element is collected by recursion, so a deep document would overflow the stack.
            if (probe.Depth > DepthMax || nodes > NodesMax || !IsStorable(probe.Value))
            {
                throw new XmlException();
            }
        }
        using var reader = Open(bytes);
        return XElement.Load(reader);
    }

    public static byte[] ToBytes(XElement root)
    {
        using var bytes = new MemoryStream();
        using (var writer = XmlWriter.Create(bytes, Writing))
        {
            root.Save(writer);
        }
        return bytes.ToArray();
    }

    /// <summary>The encoding is always UTF-8, because another one could hide the length of a tag.</summary>
    private static XmlReader Open(byte[] bytes) => XmlReader.Create(
        new StreamReader(new MemoryStream(bytes), Encoding.UTF8, detectEncodingFromByteOrderMarks: false), Reading);

    /// <summary>The time that the parser needs for a tag grows with the square of its length.</summary>
    private static bool HasLongTag(ReadOnlySpan<byte> bytes)
    {
        foreach (var tag in bytes.Split((byte)'<'))
        {
            if (bytes[tag].Length > TagBytesMax)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>No path can name a key with U+0000. Half a surrogate pair would name the key with U+FFFD.</summary>
    private static bool IsStorable(string text) =>
        !text.Contains('\0', StringComparison.Ordinal) && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;
}
