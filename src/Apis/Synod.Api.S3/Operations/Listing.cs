using System.Xml.Linq;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Operations;

/// <summary>One page of the objects, versions or multipart uploads of a bucket.</summary>
internal sealed class Listing(S3Call call, Bucket bucket)
{
    private const int EntriesMax = 1000;

    private readonly string _prefix = call.Target["prefix"] ?? "";
    private readonly string _delimiter = call.Target["delimiter"] ?? "";
    private readonly List<Entry> _entries = [];

    /// <summary>The last entry, if more follow.</summary>
    private Entry? _next;

    /// <summary>The record of the last entry, until the page is sent.</summary>
    private ObjectRecord? _lastRecord;

    public static int CountMaxOf(S3Call call, string parameter) =>
        Math.Min(EntriesMax, call.Count(parameter, EntriesMax));

    public async Task SendObjectsAsync()
    {
        var (query, countMax) = (call.Target, CountMaxOf(call, "max-keys"));
        var (isV2, token) = (query["list-type"] == "2", query["continuation-token"]);
        var after =
            (!isV2 ? query["marker"] : token is null or "" ? query["start-after"] : RequestTarget.Decode(token)) ?? "";
        var withOwner = !isV2 || "true".Equals(query["fetch-owner"], StringComparison.OrdinalIgnoreCase);
        var records = call.Catalog.ListAsync(bucket, _prefix, _delimiter, after, static r => r.Current is not null);
        await FillAsync(after, countMax, records, (name, record) => name == after
            ? []
            : [new(name, null, new("Contents", Describe(name, record.Current!), withOwner ? Xml.Owner() : null))]);
        XElement?[] markers = isV2
            ? [
                Xml.Of("KeyCount", _entries.Count), Name("StartAfter", query["start-after"]),
                Xml.Of("ContinuationToken", token),
                Xml.Of("NextContinuationToken", _next is null ? null : Uri.EscapeDataString(_next.Name)),
            ]
            : [Name("Marker", after), Name("NextMarker", _next?.Name)];
        await SendAsync("ListBucketResult", Xml.Of("Name", bucket.Name), Xml.Of("MaxKeys", countMax), markers);
    }

    public async Task SendVersionsAsync()
    {
        var (after, id) = (call.Target["key-marker"] ?? "", call.Target["version-id-marker"] ?? "");
        var countMax = CountMaxOf(call, "max-keys");
        var records = call.Catalog.ListAsync(bucket, _prefix, _delimiter, after, static r => r.Versions.Count > 0);
        await FillAsync(after, countMax, records, (name, record) => Unlisted(name, record)
            .Select(version => new Entry(name, version.Id, new(
                version.IsDeleteMarker ? "DeleteMarker" : "Version", Describe(name, version), Xml.Owner(),
                Xml.Of("VersionId", version.Id), Xml.Of("IsLatest", version.Id == record.Versions[0].Id)))));
        await SendAsync(
            "ListVersionsResult", Xml.Of("Name", bucket.Name), Xml.Of("MaxKeys", countMax), Name("KeyMarker", after),
            Xml.Of("VersionIdMarker", id), Name("NextKeyMarker", _next?.Name),
            Xml.Of("NextVersionIdMarker", NextVersionMarker()));

        IEnumerable<ObjectVersion> Unlisted(string name, ObjectRecord record) => name != after ? record.Versions
            : id.Length == 0 ? []
            : VersionMarker.Parse(id).RestOf(record.Versions) ?? throw LostMarker();
    }

    public async Task SendUploadsAsync()
    {
        var (after, id) = (call.Target["key-marker"] ?? "", call.Target["upload-id-marker"] ?? "");
        var countMax = CountMaxOf(call, "max-uploads");
        var records = call.Catalog.ListMultipartsAsync(bucket, _prefix, _delimiter, after);
        await FillAsync(after, countMax, records, (name, record) => record.Multiparts
            .Where(upload => name != after || (id.Length > 0 && string.CompareOrdinal(upload.Id, id) > 0))
            .OrderBy(static upload => upload.Id, StringComparer.Ordinal)
            .Select(upload => new Entry(name, upload.Id, new(
                "Upload", Name("Key", name), Xml.Of("UploadId", upload.Id), Xml.Owner(), Xml.Owner("Initiator"),
                Xml.Of("StorageClass", "STANDARD"), Xml.Of("Initiated", upload.Draft.Modified),
                MultipartChecksums.Describe(upload.Draft)))));
        await SendAsync(
            "ListMultipartUploadsResult", Xml.Of("Bucket", bucket.Name), Xml.Of("MaxUploads", countMax),
            Name("KeyMarker", after), Xml.Of("UploadIdMarker", id), Name("NextKeyMarker", _next?.Name),
            Xml.Of("NextUploadIdMarker", _next?.Id));
    }

    /// <summary>A script that keeps the newest versions would delete them if the key began again.</summary>
    private static S3Exception LostMarker() => S3Exception.Argument(
        "The version of the version-id-marker does not exist. List this key again from its beginning.");

    private string? NextVersionMarker() =>
        _next?.Id is { } id ? VersionMarker.After(id, _lastRecord!.Versions).ToString() : null;

    private async Task FillAsync(
        string after, int countMax, IAsyncEnumerable<(string Name, ObjectRecord? Record)> records,
        Func<string, ObjectRecord, IEnumerable<Entry>> expand)
    {
        using var permit = await call.ReserveBatchAsync();
        await foreach (var (name, record) in records)
        {
            var entries = record is not null ? expand(name, record)
                : after.StartsWith(name, StringComparison.Ordinal) ? []
                : [new Entry(name, null, new("CommonPrefixes", Name("Prefix", name)))];
            foreach (var entry in entries)
            {
                if (_entries.Count == countMax)
                {
                    _next = _entries.LastOrDefault();
                    return;
                }
                _entries.Add(entry);
                _lastRecord = record;
            }
        }
    }

    private Task SendAsync(string root, params object?[] fields)
    {
        // The entries are released, because only the encoded bytes count in the budget while the client reads.
        var entries = _entries.Select(static entry => entry.Element)
            .OrderBy(static element => element.Name == "CommonPrefixes").ToList();
        _entries.Clear();
        _lastRecord = null;
        return call.SendAsync(
            root, fields, Name("Prefix", _prefix), Name("Delimiter", _delimiter.Length > 0 ? _delimiter : null),
            Xml.Of("EncodingType", call.Target["encoding-type"]), Xml.Of("IsTruncated", _next is not null), entries);
    }

    private XElement? Name(string element, string? name) =>
        Xml.Of(
            element, name is not null && call.Target["encoding-type"] == "url" ? RequestTarget.EncodePath(name) : name);

    private XElement?[] Describe(string name, ObjectVersion version) => version.IsDeleteMarker
        ? [Name("Key", name), Xml.Of("LastModified", version.Modified)]
        : [
            Name("Key", name), Xml.Of("LastModified", version.Modified), Xml.Of("ETag", Xml.Quote(version.ETag)),
            Xml.Of("Size", version.Size), Xml.Of("StorageClass", "STANDARD"),
            .. StoredChecksums.Of(version) is { } checksum
                ? Xml.ChecksumKind(checksum.Name, StoredChecksums.TypeOf(checksum)) : [],
        ];

    private sealed record Entry(string Name, string? Id, XElement Element);
}
