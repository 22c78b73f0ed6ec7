using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>Another node acts before each request of an upload with one chunk.</summary>
public sealed class OvertakenUploadTests
{
    private const int StepsMax = 6;

    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);
    private static readonly ObjectKey Key = Bucket.KeyOf("k");
    private static readonly ObjectVersion Old = new(ObjectVersion.NullId, Bucket.Created) { ETag = "old" };

    [Fact]
    public void An_upload_is_not_acknowledged_after_its_bucket_was_deleted() => ForEachStep(4, async (cluster, step) =>
    {
        var isDeleted = false;
        Before(cluster, step, async other => isDeleted = await other.TryDeleteBucketAsync(Bucket, 9));
        Assert.NotEqual(await PutAsync(cluster), isDeleted);
        return isDeleted;
    });

    [Fact]
    public void An_upload_of_a_new_key_confirms_its_bucket_last() => ForEachStep(5, async (cluster, step) =>
    {
        var isDeleted = false;
        Before(cluster, step, async other =>
            isDeleted = await other.UpdateBucketAsync(Bucket.Name, static _ => null) is null);
        Assert.NotEqual(await PutAsync(cluster), isDeleted);
        return isDeleted;
    });

    [Fact]
    public void An_upload_keeps_the_version_null_once_versioning_is_on() => ForEachStep(5, async (cluster, step) =>
    {
        var isEnabled = false;
        await cluster.Node.Catalog.UpdateAsync(Key, static record => record.With(Old));
        Before(cluster, step, async other =>
        {
            await other.UpdateBucketAsync(Bucket.Name, static b => b! with { Versioning = Versioning.Enabled });
            await other.FenceNullVersionsAsync(Bucket);
            isEnabled = true;
        });
        Assert.True(await PutAsync(cluster));
        Assert.Equal(isEnabled ? 2 : 1, (await cluster.Node.Catalog.ReadAsync(Key)).Versions.Count);
        return isEnabled;
    });

    [Fact]
    public void An_upload_that_a_collector_has_cancelled_is_not_committed() => ForEachStep(3, async (cluster, step) =>
    {
        var isCancelled = false;
        Before(cluster, step, other => other.UpdateAsync(Key, record =>
        {
            isCancelled = record.Running.Count > 0;
            return record.Review(static _ => false, Configuration.OfMajority(3));
        }));
        var failure = await Record.ExceptionAsync(() => PutAsync(cluster));
        Assert.Equal(isCancelled, failure is BlobException { Failure: BlobFailure.Unavailable });
        Assert.Equal(isCancelled, (await cluster.Node.Catalog.ReadAsync(Key)).Current is null);
        return isCancelled;
    });

    [Fact]
    public void A_pass_keeps_a_prepared_upload_and_removes_it_when_it_has_ended()
    {
        var cluster = new ScriptedCluster();
        cluster.Run(async () =>
        {
            using (var refused = cluster.NewUpload())
            {
                refused.Prepare(hasChunks: true);
                await cluster.PassAsync();
                Assert.True((await cluster.Node.Catalog.ReadAsync(Key)).IsRunning(refused.Blob));
            }
            await cluster.PassAsync();
            Assert.Same(ObjectRecord.Empty, await cluster.Node.Catalog.ReadAsync(Key));
        });
    }

    [Fact]
    public void Failed_uploads_do_not_fill_the_record()
    {
        var cluster = new ScriptedCluster();
        cluster.Run(async () =>
        {
            for (var i = 0; i < 3; i++)
            {
                using var failed = cluster.NewUpload();
                failed.Prepare(hasChunks: true);
            }
            Assert.Single((await cluster.Node.Catalog.ReadAsync(Key)).Running);
            Assert.True(await PutAsync(cluster));
            Assert.Empty((await cluster.Node.Catalog.ReadAsync(Key)).Running);
        });
    }

    /// <summary>The run returns whether the other node has come in time.</summary>
    private static void ForEachStep(int expected, Func<ScriptedCluster, int, Task<bool>> run)
    {
        var inTime = 0;
        for (var step = 1; step <= StepsMax; step++)
        {
            var cluster = new ScriptedCluster();
            cluster.Run(async () => inTime += await run(cluster, step) ? 1 : 0);
        }
        Assert.Equal(expected, inTime);
    }

    private static void Before(ScriptedCluster cluster, int step, Func<Catalog, Task> act) =>
        cluster.Registers.Before = _ =>
        {
            if (--step == 0)
            {
                Assert.True(act(new Catalog(new RegisterCalls(cluster.Registers))).IsCompletedSuccessfully);
            }
            return null;
        };

    /// <summary>Returns whether the put is acknowledged.</summary>
    private static async Task<bool> PutAsync(ScriptedCluster cluster)
    {
        try
        {
            using var upload = cluster.NewUpload();
            upload.Prepare(hasChunks: true);
            await upload.AddAsync("new"u8.ToArray());
            await upload.CommitAsync(Bucket, (record, bucket) =>
                record.With(Old with { Id = cluster.Node.NewVersionId(bucket), ETag = "new" }));
            return await upload.ConfirmBucketAsync(Bucket);
        }
        finally
        {
            cluster.Registers.Before = static _ => null;
        }
    }
}
