using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

internal static class PutOperations
{
    /// <summary>The longest put or part.</summary>
    public const long BlobBytesMax = 5L << 30;

    /// <summary>Up to this length the content lies in the register, which saves a file and two rounds.</summary>
    private const int InlineBytesMax = 4096;

    /// <summary>Registers are in memory. Above this fill, small objects get chunks too.</summary>
    private const double InlineFillMax = 0.5;

    public static async Task PutAsync(S3Call call, Bucket bucket, ObjectKey key, BlobUpload? prepared = null)
    {
        var draft = NewDraft(call, bucket);
        using var body = new RequestBody(call);
        using var upload = prepared ?? call.Store.NewUpload(key);
        var version = await StoreAsync(call, bucket, upload, draft, body);
        await CommitAsync(call, bucket, upload, version with { Headers = [.. draft.Headers, .. body.Checksums] });
        body.WriteDigests();
        call.Answer[StoredChecksums.TypeHeader] = body.Checksum is null ? null : StoredChecksums.Full;
    }

    public static async Task CopyAsync(S3Call call, Bucket bucket, ObjectKey key)
    {
        var source = await CopySource.FindAsync(call);
        var (old, replaces) = (source.Version, Replaces(call, "x-amz-metadata-directive"));
        if (source.Key == key && !replaces && !source.NamesVersion)
        {
            throw S3Exception.Request("A copy of an object onto itself must replace the metadata.");
        }
        var version = new ObjectVersion(ObjectVersion.NullId, call.Now)
        {
            Grants = Acls.Requested(call, bucket),
            Headers = replaces ? ObjectHeaders.Read(call) : old.Headers,
            Tags = Replaces(call, "x-amz-tagging-directive") ? TagOperations.Read(call) : old.Tags,
        };
        using var content = await source.OpenAsync(call);
        content.Checksum = Checksum.Requested(call)
            // The copy has one part, so the checksum of the old parts does not describe it.
            ?? (StoredChecksums.Of(old) is { } kept && old.UploadId.Length > 0 ? new Checksum(kept.Name) : null);
        using var upload = call.Store.NewUpload(key);
        if (content.Checksum is null && old is { UploadId: "", Extents: [{ Size: > 0 } extent] })
        {
            await upload.ShareAsync(await call.Store.ChunksOfAsync(source.Key, extent.Blob));
            version = version with { ETag = old.ETag, Extents = [extent with { Blob = upload.Blob }] };
        }
        else
        {
            version = await StoreAsync(call, bucket, upload, version, content);
        }
        if ((content.Checksums is [var calculated] ? calculated : StoredChecksums.Of(old)) is { } checksum)
        {
            version = version with { Headers = [.. version.Headers.Where(h => !StoredChecksums.IsAbout(h)), checksum] };
        }
        version = await CommitAsync(call, bucket, upload, version, source.Key == key ? source : null);
        await call.SendAsync(
            "CopyObjectResult", Xml.Of("ETag", Xml.Quote(version.ETag)), Xml.Of("LastModified", version.Modified),
            Xml.Checksums(version));
    }

    /// <summary>What the headers say about a new version. It gets its id and its time at the commit.</summary>
    public static ObjectVersion NewDraft(S3Call call, Bucket bucket) => new(ObjectVersion.NullId, call.Now)
    {
        Headers = ObjectHeaders.Read(call),
        Tags = TagOperations.Read(call),
        Grants = Acls.Requested(call, bucket),
    };

    public static async Task<ObjectVersion> CommitAsync(
        S3Call call, Bucket bucket, BlobUpload upload, ObjectVersion version, CopySource? sourceInSameKey = null)
    {
        var now = await call.StampAsync();
        await upload.CommitAsync(bucket, (record, current) =>
        {
            sourceInSameKey?.CheckUnchanged(record);
            Conditions.CheckWrite(call, record.Current);
            record = record.With(version = version with { Id = call.Store.NewVersionId(current), Modified = now });
            var isConditional = Conditions.AreInWrite(call) || sourceInSameKey is not null;
            return isConditional && version.Extents.Count == 0 ? call.Store.MakeUnique(record) : record;
        });
        await AcknowledgeAsync(call, bucket, version, upload.ConfirmBucketAsync(bucket));
        return version;
    }

    /// <summary>Adds the whole content to an upload, and verifies it.</summary>
    public static async Task<Extent> UploadAsync(S3Call call, BlobUpload upload, ContentSource content)
    {
        await call.ReserveAsync(content.Length <= BlobBytesMax
            ? content.Length
            : throw new S3Exception(400, "EntityTooLarge", "One request stores at most 5 GiB. Use several parts."));
        // A chunk is hashed and listed while the next one is read.
        var adding = Task.CompletedTask;
        for (var left = content.Length; left > 0; left -= ChunkId.ContentBytesMax)
        {
            call.Http.RequestAborted.ThrowIfCancellationRequested();
            var chunk = GC.AllocateUninitializedArray<byte>((int)Math.Min(left, ChunkId.ContentBytesMax));
            await Task.WhenAll(adding, content.FillAsync(chunk));
            adding = left > chunk.Length ? Task.Run(() => upload.AddAsync(chunk)) : upload.AddAsync(chunk);
        }
        await Task.WhenAll(adding, content.FinishAsync());
        return new Extent(upload.Blob, content.Length);
    }

    /// <summary>All versions of a key share one register, so only one of them may be inline.</summary>
    public static bool IsInline(S3Call call, Bucket bucket, long length) => length <= InlineBytesMax
        && bucket.Versioning != Versioning.Enabled && call.Store.MetadataFill <= InlineFillMax;

    public static async Task AcknowledgeAsync(S3Call call, Bucket bucket, ObjectVersion version, Task<bool> hasBucket)
    {
        try
        {
            ObjectHeaders.WriteVersion(call, await hasBucket ? version : throw S3Exception.NoSuchBucket());
            Lifecycle.WriteExpiry(call, bucket, version);
        }
        catch (BlobException e)
        {
            // The object is written, so the client must not hear "not done".
            throw new BlobException(BlobFailure.Unknown, $"The object may be stored. {e.Message}");
        }
    }

    private static bool Replaces(S3Call call, string directive) => call.Header(directive) switch
    {
        "REPLACE" => true,
        null or "" or "COPY" => false,
        _ => throw S3Exception.Argument($"{directive} must be COPY or REPLACE."),
    };

    private static async Task<ObjectVersion> StoreAsync(
        S3Call call, Bucket bucket, BlobUpload upload, ObjectVersion draft, ContentSource content)
    {
        draft = IsInline(call, bucket, content.Length)
            ? draft with { Inline = await content.ReadAllAsync() }
            : draft with { Extents = [await UploadAsync(call, upload, content)] };
        return draft with { ETag = content.ETag };
    }
}
