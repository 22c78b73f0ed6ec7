using System.Security.Cryptography;
using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// Multipart uploads. The parts lie in the register of their key, so completing is one atomic change.
/// </summary>
internal static class MultipartOperations
{
    private const int PartsMax = 10_000;
    private const int PartBytesMin = 5 << 20;

    public static async Task CreateAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        var (draft, choice) = (PutOperations.NewDraft(call, bucket), MultipartChecksums.ReadChoice(call));
        draft = draft with
        {
            // Uploads are listed in the order of their ids, and clients expect the oldest first.
            UploadId = $"{call.Now.ToUnixTimeMilliseconds():x12}{call.NewId()}",
            Modified = await call.StampAsync(),
            Headers = [.. draft.Headers, .. choice],
        };
        await call.Catalog.UpdateAsync(key, record => record.With(new Multipart(draft, [])));
        choice.ForEach(header => call.Answer[header.Name] = header.Value);
        call.Answer[StoredChecksums.TypeHeader] = MultipartChecksums.TypeFor(draft);
        Lifecycle.WriteAbort(call, bucket, draft);
        await call.SendAsync("InitiateMultipartUploadResult", Names(key), Xml.Of("UploadId", draft.UploadId));
    }

    public static async Task PutPartAsync(S3Call call, ObjectKey key)
    {
        var number = call.Count("partNumber", 0);
        if (number is < 1 or > PartsMax)
        {
            throw S3Exception.Argument($"Parts have the numbers 1 to {PartsMax}.");
        }
        var chosen = MultipartChecksums.ChosenFor(Find(call, await call.Catalog.ReadAsync(key)).Draft);
        using ContentSource content = CopySource.IsIn(call)
            ? (await CopySource.FindAsync(call)).Open(call, call.Header("x-amz-copy-source-range"))
            : new RequestBody(call);
        if (content is StoredContent && chosen is not null)
        {
            content.Checksum = new Checksum(chosen);
        }
        using var upload = call.Store.NewUpload(key);
        var extent = content is StoredContent stored
            ? await CopyOperations.CopyRangeAsync(call, upload, stored)
            : await PutOperations.UploadAsync(call, upload, content);
        var part = new Part(number, extent, content.ETag, call.Now)
        {
            ChecksumFingerprint = content.Checksums is [var checksum] ? MultipartChecksums.FingerprintOf(checksum) : 0,
        };
        await upload.CommitAsync(record =>
        {
            var (draft, parts) = Find(call, record);
            var next = new Multipart(
                draft, [.. parts.Where(p => p.Number < number), part, .. parts.Where(p => p.Number > number)]);
            return record.With(content.Checksums is [var verified] ? PartChecksums.With(next, verified) : next);
        });
        if (content is RequestBody body)
        {
            body.WriteDigests();
            return;
        }
        await call.SendAsync(
            "CopyPartResult", Xml.Of("ETag", Xml.Quote(part.ETag)), Xml.Of("LastModified", call.Now),
            content.Checksums.Select(Xml.Of));
    }

    public static async Task CompleteAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        var request = await Xml.ReadAsync(call, checksumIsOfBody: false);
        var etag = ETagOf(request);
        var before = await call.Catalog.ReadAsync(key);
        var draft = before.Multiparts.FirstOrDefault(each => each.Id == call.Target["uploadId"])?.Draft;
        call.Acl = draft?.Grants;
        var checksums = new MultipartChecksums(call, key, request, draft);
        // A part that is replaced after this check no longer has the listed entity tag.
        var verified = checksums.AreNeeded ? await checksums.VerifyAsync(PartsIn(before)) : [];
        var now = await call.StampAsync();
        var after = await call.Catalog.UpdateAsync(bucket, key.Name, (record, current) =>
        {
            if (record.Versions.FirstOrDefault(IsResult) is { } completed)
            {
                CheckSize(call, completed);
                return record; // The client has missed the first answer.
            }
            var upload = Find(call, record);
            Conditions.CheckWrite(call, record.Current);
            var result = upload.Draft with
            {
                Id = call.Store.NewVersionId(current),
                Modified = now,
                ETag = etag,
                Extents = [.. ListedParts(upload, request).Select(static part => part.Extent)],
                Headers = [.. upload.Draft.Headers.Where(static h => !StoredChecksums.IsAbout(h)), .. verified],
            };
            CheckSize(call, result);
            return record.WithoutMultipart(upload.Id).With(result);
        });
        var version = after.Versions.First(IsResult);
        await PutOperations.AcknowledgeAsync(call, bucket, version, call.Catalog.ConfirmBucketAsync(bucket));
        await call.SendAsync(
            "CompleteMultipartUploadResult", Names(key), Xml.Of("ETag", Xml.Quote(version.ETag)),
            Xml.Checksums(version),
            Xml.Of("Location", $"{call.Scheme}://{call.Header("host")}{call.Target.RawPath}"));

        bool IsResult(ObjectVersion v) => IsFromUpload(call, v) && v.ETag == etag;

        List<Part> PartsIn(ObjectRecord record) => record.Versions.FirstOrDefault(IsResult) is { } completed
            ? [.. completed.Extents.Select((extent, index) => new Part(index + 1, extent, "", completed.Modified))]
            : ListedParts(Find(call, record), request);
    }

    /// <summary>Some clients abort an upload that they have completed. That succeeds, and the object stays.</summary>
    public static Task AbortAsync(S3Call call, ObjectKey key) => call.Catalog.UpdateAsync(key, record =>
        record.Versions.Any(version => IsFromUpload(call, version))
            ? record
            : call.Store.MakeUnique(record.WithoutMultipart(Find(call, record).Id)));

    public static async Task ListPartsAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        var upload = Find(call, await call.Catalog.ReadAsync(key));
        var (marker, countMax) = (call.Count("part-number-marker", 0), Listing.CountMaxOf(call, "max-parts"));
        var rest = upload.Parts.Where(part => part.Number > marker).ToList();
        var checksums = PartChecksums.Of(upload.Draft);
        Lifecycle.WriteAbort(call, bucket, upload.Draft);
        await call.SendAsync(
            "ListPartsResult", Names(key), Xml.Of("UploadId", upload.Id), Xml.Owner(), Xml.Owner("Initiator"),
            Xml.Of("PartNumberMarker", marker), Xml.Of("MaxParts", countMax),
            Xml.Of("IsTruncated", rest.Count > countMax), Xml.Of("StorageClass", "STANDARD"),
            MultipartChecksums.Describe(upload.Draft),
            Xml.Of("NextPartNumberMarker", rest.Take(countMax).LastOrDefault()?.Number ?? marker),
            rest.Take(countMax).Select(part => new XElement(
                "Part", Xml.Of("PartNumber", part.Number), Xml.Of("LastModified", part.Modified),
                Xml.Of("ETag", Xml.Quote(part.ETag)), Xml.Of("Size", part.Extent.Size),
                checksums.TryGetValue(part.ChecksumFingerprint, out var checksum) ? Xml.Of(checksum) : null)));
    }

    private static XElement[] Names(ObjectKey key) => [new("Bucket", key.Bucket), new("Key", key.Name)];

    private static bool IsFromUpload(S3Call call, ObjectVersion version) =>
        version.UploadId.Length > 0 && version.UploadId == call.Target["uploadId"];

    private static Multipart Find(S3Call call, ObjectRecord record) =>
        record.Multiparts.FirstOrDefault(upload => upload.Id == call.Target["uploadId"])
        ?? throw new S3Exception(404, "NoSuchUpload", "The upload does not exist. It may be completed or aborted.");

    /// <summary>The entity tag of the object that a completion describes; empty if a part has no valid tag.</summary>
    private static string ETagOf(XElement request)
    {
        var tags = request.All("Part").Select(TagOf).ToList();
        if (!tags.All(static tag => tag.Length == 2 * MD5.HashSizeInBytes && tag.All(char.IsAsciiHexDigit)))
        {
            return "";
        }
        var hash = CryptographicOperations.HashData(HashAlgorithmName.MD5, Convert.FromHexString(string.Concat(tags)));
        return $"{Convert.ToHexStringLower(hash)}-{tags.Count}";
    }

    private static string TagOf(XElement part) => part.Text("ETag")?.Trim().Trim('"') ?? "";

    private static void CheckSize(S3Call call, ObjectVersion result)
    {
        if (call.Header("x-amz-mp-object-size") is { } size && S3Call.Number(size) != result.Size)
        {
            throw S3Exception.Request($"The parts have {result.Size} bytes, but another size is stated.");
        }
    }

    private static List<Part> ListedParts(Multipart upload, XElement request)
    {
        var stored = upload.Parts.ToDictionary(static part => (long)part.Number);
        var parts = request.All("Part").Select(named =>
            stored.TryGetValue(S3Call.Number(named.Text("PartNumber")?.Trim()) ?? 0, out var part)
            && part.ETag == TagOf(named)
                ? part
                : throw new S3Exception(400, "InvalidPart", "A part is missing, or has another entity tag.")).ToList();
        if (parts.Zip(parts.Skip(1)).Any(static pair => pair.First.Number >= pair.Second.Number))
        {
            throw new S3Exception(400, "InvalidPartOrder", "The numbers of the parts must ascend.");
        }
        if (parts.SkipLast(1).Any(static part => part.Extent.Size < PartBytesMin))
        {
            throw new S3Exception(400, "EntityTooSmall", "Every part but the last needs at least 5 MiB.");
        }
        return parts.Count == 0 ? throw S3Exception.MalformedXml() : parts;
    }
}
