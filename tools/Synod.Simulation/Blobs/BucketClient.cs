using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Simulation.Time;

namespace Synod.Simulation.Blobs;

/// <summary>
/// Creates, uses and deletes one bucket, as the clients on the other machines do at the same time. The bucket must stay
/// while it has an acknowledged object. Its deletion must free the chunks of forgotten multipart uploads.
/// </summary>
internal sealed class BucketClient(BlobWorld world, string name, Chance chance)
{
    private const string BucketName = "brief";
    private const int PauseMillisecondsMax = 150;

    private int _puts;

    public int Deletions { get; private set; }

    /// <summary>The content of the open uploads in the bucket, if it exists.</summary>
    public static async Task<string> ReadBackAsync(BlobNode node)
    {
        var content = "";
        if (await node.Catalog.ReadBucketAsync(BucketName) is { } bucket)
        {
            await foreach (var (_, record) in node.Catalog.ListAsync(bucket, "", "", "", static _ => true))
            {
                content += BlobClient.PartsOf(record!);
            }
        }
        return content;
    }

    public async Task RunAsync(BlobNode node)
    {
        for (; !world.Registers.ClientsRest; await PauseAsync(node))
        {
            try
            {
                var bucket = (await node.Catalog.UpdateBucketAsync(
                    BucketName, old => old ?? new Bucket(BucketName, node.NewId(), DateTimeOffset.UnixEpoch)))!;
                await (chance.OneIn(8) ? ForgetUploadAsync(node, bucket.KeyOf(name))
                    : chance.OneIn(3) ? PutAsync(node, bucket) : Task.CompletedTask);
                await node.Catalog.UpdateAsync(bucket.KeyOf(name), static record => record with { Versions = [] });
                Deletions += await node.Catalog.TryDeleteBucketAsync(bucket, node.NewId()) ? 1 : 0;
            }
            catch (BlobException)
            {
                // The next round begins with the state that this one has left.
            }
        }
    }

    private Task PauseAsync(BlobNode node) =>
        node.Actor.DelayAsync(TimeSpan.FromMilliseconds(chance.Between(1, PauseMillisecondsMax)));

    private async Task PutAsync(BlobNode node, Bucket bucket)
    {
        var version = new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch) { ETag = $"{++_puts}" };
        using var upload = node.NewUpload(bucket.KeyOf(name));
        upload.Prepare(hasChunks: chance.OneIn(2));
        await upload.CommitAsync(bucket, (record, _) => record.With(version));
        if (world.Bug == BlobBug.PutsLeaveTheDeletionMark
            ? (await node.Catalog.ReadBucketAsync(BucketName))?.Id != bucket.Id
            : !await upload.ConfirmBucketAsync(bucket))
        {
            return;
        }
        await PauseAsync(node);
        if ((await node.Catalog.ReadBucketAsync(BucketName))?.Id != bucket.Id
            || (await node.Catalog.ReadAsync(bucket.KeyOf(name))).Current?.ETag != version.ETag)
        {
            world.Registers.Verdicts.Add("buckets", $"the acknowledged object {name} is gone with its bucket");
        }
    }

    private async Task ForgetUploadAsync(BlobNode node, ObjectKey key)
    {
        using var upload = node.NewUpload(key);
        var letter = (char)('a' + chance.Below(26));
        await upload.AddAsync(new[] { (byte)letter });
        await upload.CommitAsync(record => record.With(new Multipart(
            new ObjectVersion(ObjectVersion.NullId, DateTimeOffset.UnixEpoch) { UploadId = "forgotten" },
            [new Part(1, new Extent(upload.Blob, 1), $"{letter}", DateTimeOffset.UnixEpoch)])));
    }
}
