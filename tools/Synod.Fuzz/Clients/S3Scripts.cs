using System.Text;
using System.Text.RegularExpressions;

namespace Synod.Fuzz.Clients;

/// <summary>Valid requests of S3 clients. The bucket <c>bkt</c> exists and has the object <c>old</c>.</summary>
internal static partial class S3Scripts
{
    /// <summary>Stands for the last upload or version that the server has named.</summary>
    public const string LastId = "$ID";

    public const string Setup = "PUT /bkt|PUT /bkt/old\n\n0123456789";

    private const string Credential = $"Credential=root/{S3Signer.Scope}";

    private const string Streamed = "PUT /bkt/k\ncontent-encoding:aws-chunked\nx-amz-decoded-content-length:3\n"
        + "x-amz-trailer:x-amz-checksum-crc32\nx-amz-content-sha256:STREAMING-";

    private const string Tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";

    public static string[] All { get; } =
    [
        "PUT /bkt/a%20b\ncontent-md5:kAFQmDzST7DWlj99KOF/cg==\nx-amz-meta-a:b\nx-amz-tagging:a=b&c=d\nif-none-match:*\n"
            + "content-disposition:attachment; filename=\"\u00c3\u00a9\"\n\nabc"
            + "|GET /bkt/a%20b?response-content-type=a/b",
        "GET /bkt/old?partNumber=1\nif-modified-since:Tue, 01 Jan 2030 00:00:00 GMT"
            + "|GET /bkt/old\nrange:bytes=2-5\nif-match:*",
        Streamed + "UNSIGNED-PAYLOAD-TRAILER\n\n3\r\nabc\r\n0\r\nx-amz-checksum-crc32:NSRBwg==\r\n\r\n",
        Streamed + "AWS4-HMAC-SHA256-PAYLOAD-TRAILER\n\n3;chunk-signature=$SIG\r\nabc\r\n0;chunk-signature=$SIG\r\n"
            + "x-amz-checksum-crc32:NSRBwg==\r\nx-amz-trailer-signature:$SIG\r\n\r\n",
        $"GET /bkt/old?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-{Credential}&X-Amz-Date={S3Signer.Time}&X-Amz-Expires=60"
            + "&X-Amz-SignedHeaders=host&X-Amz-Signature=$SIG",
        "HEAD /bkt/old\ndate:Wed, 02 Jan 2030 03:04:05 GMT\nx-amz-content-sha256:UNSIGNED-PAYLOAD\n"
            + $"authorization:AWS4-HMAC-SHA256 {Credential}, SignedHeaders=date;host, Signature=$SIG",
        "POST /bkt/k?uploads|PUT /bkt/k?uploadId=$ID&partNumber=1\n\nabc|GET /bkt/k?uploadId=$ID&max-parts=1"
            + "|POST /bkt/k?uploadId=$ID\n\n<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>"
            + "<ETag>900150983cd24fb0d6963f7d28e17f72</ETag></Part></CompleteMultipartUpload>|GET /bkt/k",
        "POST /bkt/k?uploads|PUT /bkt/k?uploadId=$ID&partNumber=2\nx-amz-copy-source:bkt/old\n"
            + "x-amz-copy-source-range:bytes=1-4|GET /bkt?uploads&max-uploads=1|DELETE /bkt/k?uploadId=$ID",
        "PUT /bkt/d/k\nx-amz-copy-source:/bkt/old?versionId=null\nx-amz-metadata-directive:REPLACE"
            + "|GET /bkt?list-type=2&delimiter=/&prefix=&max-keys=1&encoding-type=url&start-after=a",
        "PUT /bkt?versioning\n\n<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
            + "|DELETE /bkt/old|GET /bkt?versions&key-marker=old&version-id-marker=$ID|DELETE /bkt/old?versionId=$ID",
        "POST /bkt?delete\n\n<Delete><Quiet>false</Quiet>"
            + "<Object><Key>o&#108;d</Key><VersionId>null</VersionId></Object></Delete>",
        $"PUT /bkt/old?tagging\n\n{Tags}|GET /bkt/old?tagging|PUT /bkt?tagging\n\n{Tags}|GET /",
    ];

    [GeneratedRegex("<UploadId>([0-9a-zA-Z]+)<|x-amz-version-id: ?([0-9a-zA-Z]+)")]
    private static partial Regex Id { get; }

    public static byte[] SeedOf(string script) => Parts.Join(script.Split('|').Select(Encoding.Latin1.GetBytes));

    /// <summary>The upload or version in the headers and the body of an answer, or null.</summary>
    public static string? IdIn(string answer) =>
        Id.Match(answer) is { Success: true } match ? match.Groups[1].Value + match.Groups[2].Value : null;
}
