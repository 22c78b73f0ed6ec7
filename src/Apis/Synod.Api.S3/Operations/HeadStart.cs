using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>
/// Lets a get or a put use the register of its key while the bucket is read. The id of the bucket is part of that
/// register's name, so it comes from an earlier read (decision 0071).
/// </summary>
internal sealed class HeadStart : IDisposable
{
    private readonly Bucket? _assumed;
    private readonly Task<ObjectRecord>? _record;
    private readonly BlobUpload? _upload;

    /// <param name="call">The request. Only a plain get or put begins anything.</param>
    /// <param name="hasRole">Whether a role allows it. Otherwise nothing may be written before the admission.</param>
    public HeadStart(S3Call call, bool hasRole)
    {
        if (call.Target is not { Key: not "", Subresource: null }
            || call.Catalog.Known.Find(call.Target.Bucket) is not { } bucket)
        {
            return;
        }
        (_assumed, var key) = (bucket, bucket.KeyOf(call.Target.Key));
        if (call.Method is "GET" or "HEAD")
        {
            _record = call.Catalog.ReadAsync(key);
        }
        else if (call.Method == "PUT" && hasRole && !CopySource.IsIn(call) && call.Store.MetadataFill < 1
            && (S3Call.Number(call.Header("x-amz-decoded-content-length")) ?? call.Http.Request.ContentLength)
                is { } length)
        {
            _upload = call.Store.NewUpload(key);
            _upload.Prepare(hasChunks: length > 0 && !PutOperations.IsInline(call, bucket, length));
        }
    }

    /// <summary>
    /// Returns null unless the bucket has stayed the same all the time. Otherwise a bucket that has just become public
    /// could show an object that was deleted before.
    /// </summary>
    public Task<ObjectRecord>? RecordIn(Bucket bucket) => ReferenceEquals(bucket, _assumed) ? _record : null;

    /// <summary>Returns null if the bucket was created again.</summary>
    public BlobUpload? UploadOf(ObjectKey key) => _upload?.Key == key ? _upload : null;

    public void Dispose() => _upload?.Dispose();
}
