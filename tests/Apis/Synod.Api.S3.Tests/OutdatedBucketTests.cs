using System.Text;
using Synod.Api.S3.Operations;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.Registers.Requests;

namespace Synod.Api.S3.Tests;

/// <summary>A bucket and its keys are different registers, so they can disagree.</summary>
public sealed class OutdatedBucketTests
{
    private static readonly Bucket Bucket = new("bucket", 1, DateTimeOffset.UnixEpoch);
    private static readonly ObjectVersion Version = new("null", Bucket.Created) { ETag = "e" };

    private readonly MemoryRegisters _registers = new();

    [Fact]
    public async Task A_key_with_versions_is_deleted_although_a_recovery_has_lost_the_versioning_of_its_bucket()
    {
        var catalog = NewNode().Catalog;
        await catalog.UpdateBucketAsync(Bucket.Name, _ => Bucket);
        await catalog.UpdateAsync(Bucket.KeyOf("k"), record => record.With(Version).With(Version with { Id = "v" }));
        await SendAsync("DELETE", "/bucket/k", "");
        var after = await catalog.ReadAsync(Bucket.KeyOf("k"));
        Assert.Equal((null, 3), (after.Current, after.Versions.Count));
    }

    [Fact]
    public async Task Enabling_versioning_fences_the_bucket_that_it_has_changed()
    {
        var (catalog, again, isFenced) = (NewNode().Catalog, Bucket with { Id = 2 }, false);
        await catalog.UpdateBucketAsync(Bucket.Name, _ => Bucket);
        await catalog.UpdateAsync(again.KeyOf("k"), record => record.With(Version));
        var requests = 0;
        _registers.Before = request =>
        {
            if (++requests == 2)
            {
                Assert.True(catalog.UpdateBucketAsync(Bucket.Name, _ => again).IsCompletedSuccessfully);
            }
            isFenced |= request is ChangeRequest { Key.Span: [(byte)'o', ..] };
            return null;
        };
        await SendAsync("PUT", "/bucket?versioning", "<V><Status>Enabled</Status></V>");
        Assert.True(isFenced);
    }

    [Fact]
    public async Task Public_access_can_be_blocked_while_the_memory_is_full()
    {
        var catalog = NewNode().Catalog;
        await catalog.UpdateBucketAsync(Bucket.Name, _ => Bucket);
        _registers.Before = static request =>
            request is ChangeRequest { IgnoresMemoryLimit: false } ? RegisterFailure.NoMemory : null;
        await SendAsync("PUT", "/bucket?publicAccessBlock", $"""
            <PublicAccessBlockConfiguration>{new string(' ', 9000)}
            <IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>
            """);
        var stored = (await catalog.ReadBucketAsync(Bucket.Name))!;
        Assert.Equal(new(false, true, false, false), Settings.PublicAccessBlock.Of(stored));
        Assert.InRange(stored.Settings.Documents.Single().Value.Length, 1, 400);
    }

    private BlobNode NewNode() =>
        new(new BlobOptions(), new(default, _registers, null!, null!, () => null, 1, () => { }));

    private async Task SendAsync(string method, string target, string body)
    {
        using var call = Calls.Of(method, target, store: NewNode());
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(body));
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (content, content.Length);
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        await Router.RunAsync(call);
    }
}
