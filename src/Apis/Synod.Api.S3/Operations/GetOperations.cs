using System.Globalization;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;
using Synod.Blobs.Metadata;
using Synod.Hosting.Http;

namespace Synod.Api.S3.Operations;

internal static class GetOperations
{
    /// <summary>The unsent bytes that the operating system keeps for a client.</summary>
    private const int QueuedBytesMax = 256 << 10;

    public static async Task GetAsync(S3Call call, Bucket bucket, ObjectKey key, Task<ObjectRecord>? reading = null)
    {
        var version = Select(call, await (reading ?? call.Catalog.ReadAsync(key)));
        var (response, size) = (call.Http.Response, version.Size);
        call.Answer.ETag = Xml.Quote(version.ETag);
        call.Answer.LastModified = version.Modified.ToString("R", CultureInfo.InvariantCulture);
        if (!Conditions.AllowRead(call, version))
        {
            response.StatusCode = 304;
            ObjectHeaders.WriteFreshness(call, version);
            return;
        }
        var part = RangeOf(call, version);
        var range = part ?? new ByteRange(0, size);
        var isHead = call.Method == "HEAD";
        if (!isHead && range.Length > QueuedBytesMax)
        {
            SendQueue.Limit(call.Http.Features, QueuedBytesMax);
        }
        using var content = new StoredContent(call, key, version, isHead ? default : range);
        var buffer = await content.NextAsync(); // Until here a failure gets a proper error.
        ObjectHeaders.Write(call, version, isWhole: part is null);
        if (call.Guest is null)
        {
            Lifecycle.WriteExpiry(call, bucket, version);
        }
        response.ContentLength = range.Length;
        if (part is { Length: > 0 })
        {
            response.StatusCode = 206;
            call.Answer.ContentRange = $"bytes {range.Start}-{range.End - 1}/{size}";
        }
        for (; buffer is not null; buffer = await content.NextAsync())
        {
            await call.WriteBodyAsync(buffer);
        }
    }

    public static async Task<ObjectVersion> SelectAsync(S3Call call, ObjectKey key) =>
        Select(call, await call.Catalog.ReadAsync(key));

    /// <summary>Changes the version that the request names.</summary>
    public static Task ChangeAsync(S3Call call, ObjectKey key, Func<ObjectVersion, ObjectVersion> change) =>
        call.Catalog.UpdateAsync(key, record =>
        {
            var id = Select(call, record).Id;
            return record with { Versions = [.. record.Versions.Select(each => each.Id == id ? change(each) : each)] };
        });

    /// <summary>Finds the version that the request names, and names it in the answer.</summary>
    private static ObjectVersion Select(S3Call call, ObjectRecord record)
    {
        var id = call.Target["versionId"];
        if (call.Guest?.MayRead(call.Target.Key, id, record) == false)
        {
            call.Demand(write: false, call.Target.Bucket, call.Target.Key);
        }
        var version = Find(record, id);
        ObjectHeaders.WriteVersion(call, version);
        if (version.IsDeleteMarker && id is not null)
        {
            call.Answer.LastModified = version.Modified.ToString("R", CultureInfo.InvariantCulture);
        }
        return !version.IsDeleteMarker ? version
            : id is null ? throw S3Exception.NoSuchKey()
            : throw new S3Exception(405, "MethodNotAllowed", "This version is a delete marker.");
    }

    /// <summary>Finds a version, or the newest one. It can be a delete marker.</summary>
    public static ObjectVersion Find(ObjectRecord record, string? id) =>
        record.Versions.FirstOrDefault(version => id is null || version.Id == id)
        ?? throw (id is null ? S3Exception.NoSuchKey() : new(404, "NoSuchVersion", "The version does not exist."));

    private static ByteRange? RangeOf(S3Call call, ObjectVersion version)
    {
        if (call.Target["partNumber"] is null)
        {
            return call.Header("if-range") is { } tag && !Conditions.Matches(tag, version)
                ? null
                : ByteRange.Parse(call.Header("range"), version.Size);
        }
        if (call.Header("range") is not null)
        {
            throw S3Exception.Request("Ask for a range or for a part, not for both.");
        }
        var (index, parts) = (call.Count("partNumber", 0) - 1, version.Extents);
        if (index < 0 || index >= Math.Max(1, parts.Count))
        {
            throw new S3Exception(400, "InvalidPart", "The object has no part with this number.");
        }
        if (version.UploadId.Length == 0)
        {
            return new ByteRange(0, version.Size);
        }
        call.Answer["x-amz-mp-parts-count"] = parts.Count.ToString(CultureInfo.InvariantCulture);
        return new ByteRange(parts.Take(index).Sum(static extent => extent.Size), parts[index].Size);
    }
}
