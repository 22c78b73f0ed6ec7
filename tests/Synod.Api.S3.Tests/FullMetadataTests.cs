using Synod.Api.S3.Operations;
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
    public async Task Delete_markers_cannot_grow_full_metadata(Versioning versioning)
    {
        var error = await Assert.ThrowsAsync<BlobException>(() => DeleteAsync("/b/k", versioning));
        Assert.Equal(BlobFailure.NoSpace, error.Failure);
        Assert.Empty((await _store.Catalog.ReadAsync(Bucket.KeyOf("k"))).Versions);
    }

    [Theory]
    [InlineData("/b/k", Versioning.Off)]
    [InlineData("/b/k", Versioning.Suspended)]
    [InlineData("/b/k?versionId=null", Versioning.Enabled)]
    public async Task Deletions_that_free_memory_still_work(string target, Versioning versioning)
    {
        var version = new ObjectVersion(ObjectVersion.NullId, Bucket.Created) { ETag = "e" };
        await _store.Catalog.UpdateAsync(Bucket.KeyOf("k"), record => record.With(version));
        await DeleteAsync(target, versioning);
        Assert.Null((await _store.Catalog.ReadAsync(Bucket.KeyOf("k"))).Current);
    }

    private async Task DeleteAsync(string target, Versioning versioning)
    {
        using var call = Calls.Of("DELETE", target, store: _store);
        await DeleteOperations.DeleteAsync(call, Bucket with { Versioning = versioning });
    }
}
