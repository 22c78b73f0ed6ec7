using System.Text;
using Synod.Api.S3.Operations;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.Registers.Requests;

namespace Synod.Api.S3.Tests;

/// <summary>Another request is acknowledged between the start and the commit of a write.</summary>
public sealed class OvertakenWriteTests
{
    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);
    private static readonly ObjectKey Key = Bucket.KeyOf("k");

    private static readonly ObjectVersion Old =
        new(ObjectVersion.NullId, Bucket.Created) { ETag = "old", Inline = "old"u8.ToArray() };

    private readonly MemoryRegisters _registers = new();

    [Theory]
    [InlineData("put", "b/k")]
    [InlineData("put", "b/k?versionId=null")]
    [InlineData("delete", "b/k")]
    [InlineData("tag", "b/k")]
    public async Task A_copy_onto_itself_does_not_undo_another_change(string change, string source)
    {
        var other = await CreateAsync(Bucket);
        var changed = change switch
        {
            "put" => ObjectRecord.Empty.With(Old with { ETag = "new" }),
            "tag" => ObjectRecord.Empty.With(Old with { Tags = [new("a", "b")] }),
            _ => ObjectRecord.Empty,
        };
        var reads = 0;
        _registers.Before = request =>
        {
            if (request is ReadRequest read && Encoding.UTF8.GetString(read.Key.Span).EndsWith('k') && ++reads == 2)
            {
                Assert.True(other.UpdateAsync(Key, _ => changed).IsCompletedSuccessfully);
            }
            return null;
        };
        Assert.Equal(BlobFailure.Busy, (await Assert.ThrowsAsync<BlobException>(() => CopyAsync(source))).Failure);
        var current = (await other.ReadAsync(Key)).Current;
        Assert.Equal((changed.Current?.ETag, changed.Current?.Tags.Count), (current?.ETag, current?.Tags.Count));
    }

    [Fact]
    public async Task A_copy_onto_itself_replaces_an_unchanged_object()
    {
        var other = await CreateAsync(Bucket);
        await CopyAsync("b/k");
        Assert.NotEqual(Old.Modified, (await other.ReadAsync(Key)).Current!.Modified);
    }

    [Fact]
    public async Task An_upload_keeps_the_old_version_if_versioning_is_enabled_meanwhile()
    {
        var other = await CreateAsync(Bucket with { Versioning = Versioning.Enabled });
        using var call = Calls.Of("PUT", "/b/k", store: NewNode(metadataFill: 0.9)); // The object gets a blob.
        call.Http.Request.ContentLength = 0;
        await PutOperations.PutAsync(call, Bucket, Key);
        Assert.Equal(
            [call.Answer["x-amz-version-id"].ToString(), Old.Id],
            (await other.ReadAsync(Key)).Versions.Select(version => version.Id));
    }

    [Fact]
    public async Task A_completion_keeps_the_old_version_if_versioning_is_enabled_meanwhile()
    {
        var other = await CreateAsync(Bucket with { Versioning = Versioning.Enabled });
        var part = new Part(1, new Extent(1, 0), new string('0', 32), Bucket.Created);
        await other.UpdateAsync(Key, record => record.With(new Multipart(Old with { UploadId = "u" }, [part])));
        using var call = Calls.Of("POST", "/b/k?uploadId=u", store: NewNode());
        using var body = new MemoryStream(
            Encoding.UTF8.GetBytes($"<C><Part><PartNumber>1</PartNumber><ETag>{part.ETag}</ETag></Part></C>"));
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (body, body.Length);
        await MultipartOperations.CompleteAsync(call, Bucket, Key);
        Assert.Equal(2, (await other.ReadAsync(Key)).Versions.Count);
    }

    private BlobNode NewNode(double metadataFill = 0) => new(
        new BlobOptions(),
        new(default, _registers, null!, null!, () => null, 1, () => { }) { MetadataFill = () => metadataFill });

    private async Task<Catalog> CreateAsync(Bucket bucket)
    {
        var catalog = NewNode().Catalog;
        await catalog.UpdateBucketAsync(bucket.Name, _ => bucket);
        await catalog.UpdateAsync(Key, record => record.With(Old));
        return catalog;
    }

    private async Task CopyAsync(string source)
    {
        using var call = Calls.Of("PUT", "/b/k", store: NewNode());
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        call.Http.Request.Headers["x-amz-copy-source"] = source;
        call.Http.Request.Headers["x-amz-metadata-directive"] = "REPLACE";
        await CopyOperations.CopyAsync(call, Bucket, Key);
    }
}
