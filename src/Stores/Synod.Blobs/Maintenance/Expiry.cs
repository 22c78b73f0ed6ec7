using Synod.Blobs.Metadata;

namespace Synod.Blobs.Maintenance;

/// <summary>Applies the lifecycle rules during one pass.</summary>
internal sealed class Expiry(BlobNode node)
{
    private Task<DateTimeOffset?>? _now;

    public async Task RunAsync(Bucket bucket, ObjectKey key, ObjectRecord seen)
    {
        if (bucket.Settings.Lifecycle.Count == 0 || await (_now ??= node.Clock.CompareAsync()) is not { } now
            || IsSame(seen, Apply(bucket, key, seen, now, now)))
        {
            return;
        }
        try
        {
            var written = await node.Clock.CorrectAsync(now);
            // The bucket is read after the record. Otherwise a rule that was removed could end an object put since.
            await node.Catalog.UpdateAsync(key, async record =>
                await node.Catalog.ReadBucketAsync(key.Bucket) is { } current && current.Id == key.BucketId
                    ? Apply(current, key, record, now, written)
                    : record,
                ignoresMemoryLimit: true);
        }
        catch (BlobException e) when (e.Failure is BlobFailure.TooLarge or BlobFailure.Busy)
        {
            // One such key must not stop repair and collection.
            node.Environment.Warn($"{key.Bucket}/{Uri.EscapeDataString(key.Name)} cannot expire: {e.Message}");
        }
    }

    private static bool IsSame(ObjectRecord one, ObjectRecord other) =>
        one.Versions.SequenceEqual(other.Versions) && one.Multiparts.Count == other.Multiparts.Count;

    private ObjectRecord Apply(
        Bucket bucket, ObjectKey key, ObjectRecord record, DateTimeOffset now, DateTimeOffset written)
    {
        bucket = bucket.For(record);
        var marker = bucket.Versioning == Versioning.Off ? null : new ObjectVersion(node.NewVersionId(bucket), written);
        return bucket.Settings.Lifecycle.Aggregate(record, (each, rule) => rule.Apply(key.Name, each, now, marker));
    }
}
