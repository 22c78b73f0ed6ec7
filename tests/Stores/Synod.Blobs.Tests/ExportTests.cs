using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>A client changes a bucket and then puts an object, while the bucket is copied.</summary>
public sealed class ExportTests : IBlobSink
{
    private static readonly BucketSettings Public = BucketSettings.None.With("policy", "p").With("cors", "c");
    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch) { Settings = Public };

    private Bucket? _copied;

    [Theory]
    [InlineData(null)]
    [InlineData("another")]
    public async Task An_object_is_not_copied_with_settings_that_had_ended_before_its_put(string? policy)
    {
        var error = await Assert.ThrowsAsync<BlobException>(
            () => ExportAsync(Bucket with { Settings = Public.With("policy", policy) }));
        Assert.Contains("settings of the bucket b", error.Message);
    }

    [Fact]
    public async Task Versions_are_copied_with_the_versioning_that_has_created_them()
    {
        await ExportAsync(Bucket with { Versioning = Versioning.Enabled, Settings = Public.With("policy", "p") });
        Assert.Equal(Versioning.Enabled, _copied!.Versioning);
    }

    Task IBlobSink.AddRegisterAsync(ReadOnlyMemory<byte> key, RegisterView state)
    {
        _copied = key.Span[0] == 'b' ? RecordCodec.ReadBucket(state.Payload) : _copied;
        return Task.CompletedTask;
    }

    Task IBlobSink.AddChunkAsync(ReadOnlyMemory<byte> content) => throw new InvalidOperationException();

    Task<T> IBlobSink.ReadAsync<T>(Func<Task<T>> read) => read();

    private async Task ExportAsync(Bucket changed)
    {
        var registers = new MemoryRegisters();
        var node = new BlobNode(new(), new(default, registers, null!, null!, () => null, 1, () => { }));
        await node.Catalog.UpdateBucketAsync(Bucket.Name, _ => Bucket);
        registers.Before = request =>
        {
            if (request is ScanRequest { Prefix.Span: [(byte)'o', ..] })
            {
                _ = node.Catalog.UpdateBucketAsync(Bucket.Name, _ => changed);
                _ = node.Catalog.UpdateAsync(
                    Bucket.KeyOf("k"), record => record.With(new ObjectVersion("v", Bucket.Created) { ETag = "e" }));
            }
            return null;
        };
        await new BlobExport(node, this).RunAsync();
    }
}
