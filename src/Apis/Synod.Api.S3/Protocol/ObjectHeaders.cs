using System.Globalization;
using System.Text;
using Synod.Api.S3.Bodies;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Protocol;

/// <summary>The headers that are stored with an object.</summary>
internal static class ObjectHeaders
{
    private const string UserPrefix = "x-amz-meta-";
    private const int BytesMax = 8 << 10;

    private static readonly string[] Standard =
        ["content-type", "content-encoding", "content-language", "content-disposition", "cache-control", "expires"];

    private static readonly string[] Freshness = ["cache-control", "expires"];

    /// <param name="name">In small letters.</param>
    public static bool IsStored(string name) =>
        name.StartsWith(UserPrefix, StringComparison.Ordinal) || Standard.Contains(name);

    public static IReadOnlyList<Field> Read(S3Call call)
    {
        List<Field> fields = [];
        foreach (var header in call.Http.Request.Headers)
        {
            var (name, value) = (header.Key.ToLowerInvariant(), header.Value.ToString());
            if (name == "content-encoding")
            {
                value = string.Join(',', value.Split(',').Where(static part => part.Trim() != "aws-chunked")).Trim();
            }
            if (name.StartsWith(UserPrefix, StringComparison.Ordinal) || (Standard.Contains(name) && value.Length > 0))
            {
                // The server accepts more characters in the names of requests than it can send.
                fields.Add(name.All(static c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c))
                    ? new Field(name, value)
                    : throw S3Exception.Argument("The name of a header has a character that HTTP does not allow."));
            }
        }
        return fields.Sum(static field => field.Name.Length + Encoding.UTF8.GetByteCount(field.Value)) <= BytesMax
            ? fields
            : throw new S3Exception(
                400, "MetadataTooLarge", $"The metadata of an object has at most {BytesMax} bytes.");
    }

    public static void Write(S3Call call, ObjectVersion version, bool isWhole)
    {
        call.Answer.ContentType = "binary/octet-stream";
        call.Answer.AcceptRanges = "bytes";
        if (call.Signatures is null)
        {
            // A script could read all objects while authentication is off, and anonymous clients can publish pages.
            call.Answer.ContentSecurityPolicy = "script-src 'none'";
        }
        if (call.Header("x-amz-checksum-mode") == "ENABLED" && StoredChecksums.Of(version) is { } whole)
        {
            Field[] checksums = isWhole ? [whole] : call.Target["partNumber"] is null ? []
                : [.. StoredChecksums.OfParts(version).Skip(call.Count("partNumber", 1) - 1).Take(1)];
            if (checksums is [var (name, value)])
            {
                (call.Answer[name], call.Answer[StoredChecksums.TypeHeader]) = (value, StoredChecksums.TypeOf(whole));
            }
        }
        foreach (var (name, value) in version.Headers.Where(static field => !StoredChecksums.IsAbout(field)))
        {
            call.Answer[name] = HeaderText.Encode(name, value);
        }
        foreach (var name in Standard)
        {
            if (Override(call, name) is { } value)
            {
                call.Answer[name] = HeaderText.Encode(name, value);
            }
        }
        if (version.Tags.Count > 0 && call.Guest is null)
        {
            call.Answer["x-amz-tagging-count"] = version.Tags.Count.ToString(CultureInfo.InvariantCulture);
        }
    }

    /// <summary>"Not modified" tells a cache how long its copy stays fresh.</summary>
    public static void WriteFreshness(S3Call call, ObjectVersion version)
    {
        foreach (var name in Freshness)
        {
            var stored = version.Headers.Where(field => field.Name == name).Select(static field => field.Value);
            if ((Override(call, name) ?? stored.FirstOrDefault()) is { } value)
            {
                call.Answer[name] = HeaderText.Encode(name, value);
            }
        }
    }

    public static void WriteVersion(S3Call call, ObjectVersion version)
    {
        if (version.Id != ObjectVersion.NullId || version.IsDeleteMarker || call.Target["versionId"] is not null)
        {
            call.Answer["x-amz-version-id"] = version.Id;
        }
        if (version.IsDeleteMarker)
        {
            call.Answer["x-amz-delete-marker"] = "true";
        }
    }

    private static string? Override(S3Call call, string name) =>
        call.Target[RequestTarget.OverridePrefix + name] is not { Length: > 0 } value ? null
        : call.IsUser ? value
        // Otherwise a link could show a public picture as a page.
        : throw S3Exception.Request("Only a signed request can replace headers of the answer.");
}
