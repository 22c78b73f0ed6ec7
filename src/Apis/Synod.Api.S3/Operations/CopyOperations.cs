using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>A copy refers to the chunks of its source, so no content travels between the members.</summary>
internal static class CopyOperations
{
    public static async Task CopyAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        var source = await CopySource.FindAsync(call);
        var (old, replaces) = (source.Version, Replaces(call, "x-amz-metadata-directive"));
        if (source.Key == key && !replaces && !source.NamesVersion)
        {
            throw S3Exception.Request("A copy of an object onto itself must replace the metadata.");
        }
        PutOperations.CheckLength(old.Size);
        var version = new ObjectVersion(ObjectVersion.NullId, call.Now)
        {
            Grants = Acls.Requested(call, bucket),
            Headers = replaces ? ObjectHeaders.Read(call) : old.Headers,
            Tags = Replaces(call, "x-amz-tagging-directive") ? TagOperations.Read(call) : old.Tags,
        };
        if (await ChecksumOfAsync(call, source) is { } checksum)
        {
            version = version with { Headers = [.. version.Headers.Where(h => !StoredChecksums.IsAbout(h)), checksum] };
        }
        using var upload = call.Store.NewUpload(key);
        if (old.Extents.Any(static extent => extent.Size > 0))
        {
            version = await ShareAsync(call, source, upload, version);
        }
        else
        {
            using var content = source.Open(call);
            version = await PutOperations.StoreAsync(call, bucket, upload, version, content);
        }
        version = await PutOperations.CommitAsync(call, bucket, upload, version, source.Key == key ? source : null);
        await call.SendAsync(
            "CopyObjectResult", Xml.Of("ETag", Xml.Quote(version.ETag)), Xml.Of("LastModified", version.Modified),
            Xml.Checksums(version));
    }

    /// <summary>
    /// The content of a part. It is read for its entity tag in any case. A range that cuts a chunk needs new chunks.
    /// </summary>
    public static async Task<Extent> CopyRangeAsync(S3Call call, BlobUpload upload, StoredContent content)
    {
        PutOperations.CheckLength(content.Length);
        if (await content.FindChunksAsync() is not { } chunks)
        {
            return await PutOperations.UploadAsync(call, upload, content);
        }
        await Task.WhenAll(upload.ShareAsync(chunks), content.DigestAsync());
        return new Extent(upload.Blob, content.Length);
    }

    /// <summary>The copy keeps the parts of its source, because only the last chunk of a blob can be short.</summary>
    private static async Task<ObjectVersion> ShareAsync(
        S3Call call, CopySource source, BlobUpload upload, ObjectVersion draft)
    {
        var old = source.Version;
        List<IReadOnlyList<ChunkId>> parts = [];
        foreach (var together in old.Extents.Chunk(BlobUpload.ListsInFlightMax))
        {
            parts.AddRange(await Task.WhenAll(together.Select(
                async extent => extent.Size == 0 ? [] : await call.Store.ChunksOfAsync(source.Key, extent.Blob))));
        }
        await upload.SharePartsAsync(parts);
        return draft with
        {
            ETag = old.ETag,
            Extents = [.. old.Extents.Zip(upload.Blobs, static (extent, blob) => extent with { Blob = blob })],
            // It marks a version with parts. The id of the source would let a repeated completion find the copy.
            UploadId = old.UploadId.Length == 0 ? "" : call.NewId(),
        };
    }

    /// <summary>As in S3, the checksum of a copy covers its whole content. That is read only if necessary.</summary>
    private static async Task<Field?> ChecksumOfAsync(S3Call call, CopySource source)
    {
        using var requested = Checksum.Requested(call);
        var stored = StoredChecksums.Of(source.Version);
        if ((requested?.Header ?? stored?.Name) is not { } header)
        {
            return null;
        }
        if (header == stored?.Name && StoredChecksums.OfContent(source.Version) is { } known)
        {
            return known;
        }
        using var content = source.Open(call);
        return await content.CalculateAsync(header);
    }

    private static bool Replaces(S3Call call, string directive) => call.Header(directive) switch
    {
        "REPLACE" => true,
        null or "" or "COPY" => false,
        _ => throw S3Exception.Argument($"{directive} must be COPY or REPLACE."),
    };
}
