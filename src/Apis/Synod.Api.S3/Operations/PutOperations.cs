using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Api.S3.Transfers;
using Synod.Blobs;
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
        CheckLength(content.Length);
        var size = await new ChunkUpload(call, upload, content).RunAsync(BlobBytesMax);
        return new Extent(upload.Blob, size);
    }

    public static void CheckLength(long bytes)
    {
        if (bytes > BlobBytesMax)
        {
            throw new S3Exception(400, "EntityTooLarge", "One request stores at most 5 GiB. Use several parts.");
        }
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

    public static async Task<ObjectVersion> StoreAsync(
        S3Call call, Bucket bucket, BlobUpload upload, ObjectVersion draft, ContentSource content)
    {
        draft = IsInline(call, bucket, content.Length)
            ? draft with { Inline = await content.ReadAllAsync() }
            : draft with { Extents = [await UploadAsync(call, upload, content)] };
        return draft with { ETag = content.ETag };
    }
}
