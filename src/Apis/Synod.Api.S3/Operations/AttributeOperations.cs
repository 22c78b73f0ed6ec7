using System.Globalization;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

internal static class AttributeOperations
{
    private const int PartsMax = 1000;

    public static async Task GetAsync(S3Call call, ObjectKey key)
    {
        var version = await GetOperations.SelectAsync(call, key);
        var names = (call.Header("x-amz-object-attributes") ?? "").Split(',', StringSplitOptions.TrimEntries);
        call.Answer.LastModified = version.Modified.ToString("R", CultureInfo.InvariantCulture);
        await call.SendAsync("GetObjectAttributesResponse", names.Distinct().Select(name => name switch
        {
            "ETag" => Xml.Of(name, version.ETag),
            "ObjectSize" => Xml.Of(name, version.Size),
            "StorageClass" => Xml.Of(name, "STANDARD"),
            "Checksum" => StoredChecksums.Of(version) is null ? null : Xml.Of(name, Xml.Checksums(version)),
            "ObjectParts" => version.UploadId.Length == 0 ? null : PartsOf(call, version),
            _ => throw S3Exception.Argument(
                "x-amz-object-attributes lists some of ETag, Checksum, ObjectParts, StorageClass and ObjectSize."),
        }).ToList());
    }

    private static XElement PartsOf(S3Call call, ObjectVersion version)
    {
        var (count, checksums) = (version.Extents.Count, StoredChecksums.OfParts(version));
        var marker = CountIn(call, "x-amz-part-number-marker", 0);
        var countMax = Math.Min(PartsMax, CountIn(call, "x-amz-max-parts", PartsMax));
        var page = version.Extents.Index().Skip(marker).Take(countMax).ToList();
        return new XElement(
            "ObjectParts", Xml.Of("PartsCount", count), Xml.Of("PartNumberMarker", marker),
            Xml.Of("MaxParts", countMax),
            Xml.Of("NextPartNumberMarker", marker + page.Count), Xml.Of("IsTruncated", marker + page.Count < count),
            page.Select(part => new XElement(
                "Part", Xml.Of("PartNumber", part.Index + 1), Xml.Of("Size", part.Item.Size),
                checksums.Skip(part.Index).Take(1).Select(Xml.Of))));
    }

    private static int CountIn(S3Call call, string header, int otherwise) => call.Header(header) is not { } text
        ? otherwise
        : S3Call.Number(text) is <= int.MaxValue and var number ? (int)number
        : throw S3Exception.Argument($"{header} must be a whole number from 0.");
}
