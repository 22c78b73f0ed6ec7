using System.Threading.RateLimiting;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;

namespace Synod.Api.S3.Tests;

public sealed class FullMetadataTests
{
    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);

    private readonly BlobNode _store = new(
        new BlobOptions(),
        new(default, new MemoryRegisters(), null!, null!, () => null, 1, () => { }) { MetadataFill = () => 1 });

    [Theory]
    [InlineData(Versioning.Enabled)]
    [InlineData(Versioning.Suspended)]
    internal async Task Delete_markers_cannot_grow_full_metadata(Versioning versioning)
    {
        var error = await Assert.ThrowsAsync<BlobException>(() => DeleteAsync("/b/k", versioning));
        Assert.Equal(BlobFailure.NoSpace, error.Failure);
        Assert.Empty((await _store.Catalog.ReadAsync(Bucket.KeyOf("k"))).Versions);
    }

    [Fact]
    public async Task An_object_gets_one_delete_marker_in_full_metadata()
    {
        var version = new ObjectVersion("1", Bucket.Created) { ETag = "e" };
        await _store.Catalog.UpdateAsync(Bucket.KeyOf("k"), record => record.With(version));

        await DeleteAsync("/b/k", Versioning.Enabled);
        await DeleteAsync("/b/k", Versioning.Enabled);

        var versions = (await _store.Catalog.ReadAsync(Bucket.KeyOf("k"))).Versions;
        Assert.Equal([true, false], versions.Select(static each => each.IsDeleteMarker));
    }

    [Theory]
    [InlineData("/b/k", Versioning.Off)]
    [InlineData("/b/k", Versioning.Suspended)]
    [InlineData("/b/k?versionId=null", Versioning.Enabled)]
    internal async Task Deletions_that_free_memory_still_work(string target, Versioning versioning)
    {
        var version = new ObjectVersion(ObjectVersion.NullId, Bucket.Created) { ETag = "e" };
        await _store.Catalog.UpdateAsync(Bucket.KeyOf("k"), record => record.With(version));
        await DeleteAsync(target, versioning);
        Assert.Null((await _store.Catalog.ReadAsync(Bucket.KeyOf("k"))).Current);
    }

    [Fact]
    public async Task A_listing_waits_for_memory_and_is_refused_if_too_many_wait()
    {
        using var batches = new ConcurrencyLimiter(new() { PermitLimit = 1, QueueLimit = 1 });
        using var first = Calls.Of("GET", "/b", store: _store, batches: batches);
        using var second = Calls.Of("GET", "/b", store: _store, batches: batches);
        var taken = await batches.AcquireAsync();
        var waiting = new Listing(first, Bucket).SendObjectsAsync();
        var error = await Assert.ThrowsAsync<S3Exception>(new Listing(second, Bucket).SendObjectsAsync);
        Assert.Equal(("SlowDown", false), (error.Code, waiting.IsCompleted));
        taken.Dispose();
        await waiting;
        Assert.Equal(1, batches.GetStatistics()!.CurrentAvailablePermits);
    }

    private async Task DeleteAsync(string target, Versioning versioning)
    {
        using var call = Calls.Of("DELETE", target, store: _store);
        await DeleteOperations.DeleteAsync(call, Bucket with { Versioning = versioning });
    }
}
