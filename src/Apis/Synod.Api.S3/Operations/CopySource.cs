using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>The version that a copy reads.</summary>
internal sealed record CopySource(ObjectKey Key, ObjectVersion Version, bool NamesVersion)
{
    private const string Header = "x-amz-copy-source";

    public static bool IsIn(S3Call call) => call.Header(Header) is not null;

    public static async Task<CopySource> FindAsync(S3Call call)
    {
        var target = new RequestTarget(call.Header(Header)!);
        call.Demand(write: false, target.Bucket, target.Key);
        var key = (await call.BucketAsync(target.Bucket)).KeyOf(target.Key);
        var version = GetOperations.Find(await call.Catalog.ReadAsync(key), target["versionId"]);
        if (version.Id != ObjectVersion.NullId)
        {
            call.Answer[Header + "-version-id"] = version.Id;
        }
        return version.IsDeleteMarker ? throw S3Exception.NoSuchKey()
            : Conditions.AllowRead(call, version, Header + "-") ? new(key, version, target["versionId"] is not null)
            : throw S3Exception.ConditionFailed();
    }

    /// <summary>
    /// Call it inside the change of the source's own key. Otherwise a copy onto itself would undo a put or a delete.
    /// </summary>
    public void CheckUnchanged(ObjectRecord record)
    {
        if (record.Versions.FirstOrDefault(version => !NamesVersion || version.Id == Version.Id) is not { } now
            || (now.Id, now.ETag, now.Modified) != (Version.Id, Version.ETag, Version.Modified)
            || !now.Headers.SequenceEqual(Version.Headers) || !now.Tags.SequenceEqual(Version.Tags)
            || now.Grants != Version.Grants)
        {
            throw new BlobException(BlobFailure.Busy, "The object changed while it was copied onto itself. Try again.");
        }
    }

    public StoredContent Open(S3Call call, string? range = null) =>
        new(call, Key, Version, range is null ? new(0, Version.Size) : ByteRange.ParseExact(range, Version.Size));
}
