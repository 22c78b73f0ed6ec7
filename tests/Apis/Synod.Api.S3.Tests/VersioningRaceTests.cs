using System.Text;
using Synod.Api.S3.Operations;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.Api.S3.Tests;

/// <summary>Versioning is enabled through one node while a write runs on another one.</summary>
public sealed class VersioningRaceTests
{
    private const string Tag = "00000000000000000000000000000000";
    private const string Parts = $"<C><Part><PartNumber>1</PartNumber><ETag>{Tag}</ETag></Part></C>";
    private const string Enable = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

    [Theory]
    [InlineData("PUT", "/bucket/k", "")]
    [InlineData("DELETE", "/bucket/k", "")]
    [InlineData("POST", "/bucket?delete", "<Delete><Object><Key>k</Key></Object></Delete>")]
    [InlineData("POST", "/bucket/k?uploadId=u", Parts)]
    public async Task The_version_null_stays_once_it_was_read_with_versioning_on(
        string method, string target, string body)
    {
        var overtaken = 0;
        for (var step = 1; step <= 8; step++)
        {
            var registers = new MemoryRegisters();
            var (other, requests, wasSeen) = (NodeOf(registers), 0, false);
            await SendAsync(other, "PUT", "/bucket");
            await SendAsync(other, "PUT", "/bucket/k", "old");
            var bucket = (await other.Catalog.ReadBucketAsync("bucket"))!;
            await other.Catalog.UpdateAsync(bucket.KeyOf("k"), record => record.With(new Multipart(
                new(ObjectVersion.NullId, bucket.Created) { UploadId = "u" },
                [new Part(1, new Extent(1, 0), Tag, bucket.Created)])));
            registers.Before = _ =>
            {
                if (++requests == step)
                {
                    Assert.True(SendAsync(other, "PUT", "/bucket?versioning", Enable).IsCompletedSuccessfully);
                    wasSeen = HasOldAsync().Result;
                }
                return null;
            };
            await SendAsync(NodeOf(registers), method, target, body);
            registers.Before = _ => null;
            Assert.True(wasSeen == await HasOldAsync(), $"Versioning was enabled before request {step}.");
            overtaken += wasSeen ? 1 : 0;

            async Task<bool> HasOldAsync() => (await other.Catalog.ReadAsync(bucket.KeyOf("k"))).Versions
                .Any(static version => version.Inline.Span.SequenceEqual("old"u8));
        }
        Assert.InRange(overtaken, 3, 7);
    }

    private static BlobNode NodeOf(MemoryRegisters registers) =>
        new(new BlobOptions(), new(default, registers, null!, null!, () => null, 1, () => { }));

    private static async Task SendAsync(BlobNode node, string method, string target, string body = "")
    {
        using var call = Calls.Of(method, target, store: node);
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(body));
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (content, content.Length);
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        await Router.RunAsync(call);
    }
}
