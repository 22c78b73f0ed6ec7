using System.Xml.Linq;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Hosting.Audit;

namespace Synod.Api.S3.Operations;

internal static class DeleteOperations
{
    private const int KeysMax = 1000;
    private const int KeysInFlightMax = 64;

    public static async Task DeleteAsync(S3Call call, Bucket bucket)
    {
        if (await DeleteAsync(call, bucket, call.Target.Key, call.Target["versionId"], call.Header("if-match"))
            is { } version)
        {
            ObjectHeaders.WriteVersion(call, version);
        }
    }

    public static async Task DeleteManyAsync(S3Call call, Bucket bucket)
    {
        var request = await Xml.ReadAsync(call);
        var items = request.All("Object").ToList();
        if (items.Count is 0 or > KeysMax || items.Any(static item => item.Text("Key") is null or ""))
        {
            throw S3Exception.MalformedXml();
        }
        if (items.Any(static item => (item.Text("Size") ?? item.Text("LastModifiedTime")) is not null))
        {
            throw S3Exception.Unsupported("conditions on size and time");
        }
        List<XElement> results = [];
        using (await call.ReserveBatchAsync())
        {
            foreach (var batch in items.Chunk(KeysInFlightMax))
            {
                results.AddRange(await Task.WhenAll(batch.Select(item => DeleteItemAsync(call, bucket, item))));
            }
        }
        var isQuiet = request.Text("Quiet")?.Trim().ToLowerInvariant() is "true" or "1";
        await call.SendAsync("DeleteResult", results.Where(result => !isQuiet || result.Name == "Error"));
    }

    private static async Task<XElement> DeleteItemAsync(S3Call call, Bucket bucket, XElement item)
    {
        var (name, id) = (item.Text("Key")!, item.Text("VersionId"));
        var result = new XElement("Deleted", Xml.Of("Key", name), Xml.Of("VersionId", id));
        try
        {
            RequestTarget.CheckKey(name);
            call.Demand(write: true, bucket.Name, name);
            if (await DeleteAsync(call, bucket, name, id, item.Text("ETag")) is { IsDeleteMarker: true } marker)
            {
                result.Add(Xml.Of("DeleteMarker", true), Xml.Of("DeleteMarkerVersionId", marker.Id));
            }
        }
        catch (Exception e) when (S3Exception.From(e) is { } error)
        {
            _ = error.Status == 403
                && call.Client.Denied("DELETE", AuditObject.Of("bucket", bucket.Name).And("key", name));
            error.ReportTo(call.Metrics);
            result.Name = "Error";
            result.Add(Xml.Of("Code", error.Code), Xml.Of("Message", error.Message));
        }
        return result;
    }

    /// <summary>Returns the new delete marker, or the removed version, or null.</summary>
    private static async Task<ObjectVersion?> DeleteAsync(
        S3Call call, Bucket bucket, string name, string? id, string? etag)
    {
        if (id is "")
        {
            // Otherwise the answer would confirm a deletion, and the object would stay.
            throw S3Exception.Argument("The id of a version cannot be empty.");
        }
        var now = id is null ? await call.StampAsync() : call.Now;
        ObjectVersion? found = null, marker = null;
        await call.Catalog.UpdateAsync(bucket, name, Delete, ignoresMemoryLimit: true);
        return marker ?? found;

        ObjectRecord Delete(ObjectRecord record, Bucket current)
        {
            marker = id is null && current.Versioning != Versioning.Off
                ? MarkerFor(call, record, new ObjectVersion(call.Store.NewVersionId(current), now))
                : null;
            found = record.Versions.FirstOrDefault(version => id is null || version.Id == id);
            // A missing object does not match. Otherwise two clients could both believe that they have deleted it.
            var next = etag is not null && (found is null || (found.IsDeleteMarker && id is null))
                ? throw S3Exception.NoSuchKey()
                : etag is not null && !Conditions.Matches(etag, found!) ? throw S3Exception.ConditionFailed()
                : marker is null ? record.WithoutVersion(id ?? ObjectVersion.NullId) : record.With(marker);
            return etag is null ? next : call.Store.MakeUnique(next);
        }
    }

    /// <summary>
    /// An object always gets its marker. Further markers hide nothing, so without room the newest one stays.
    /// </summary>
    private static ObjectVersion MarkerFor(S3Call call, ObjectRecord record, ObjectVersion fresh)
    {
        var isMemoryFull = call.Store.MetadataFill >= 1;
        return record.Versions switch
        {
            [] when isMemoryFull => throw new BlobException(
                BlobFailure.NoSpace, "The memory for metadata is full, and the key has no object to delete."),
            [{ IsDeleteMarker: true } newest, ..] when isMemoryFull || !RecordRoom.Fits(record.With(fresh)) => newest,
            _ => fresh,
        };
    }
}
