using System.Threading.RateLimiting;
using System.Xml.Linq;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.Registers.Requests;

namespace Synod.Api.S3.Tests;

/// <summary>The settings of a bucket can have 60 KiB, so a listing must not hold all of them.</summary>
public sealed class BucketListTests : IDisposable
{
    private const int Buckets = 200;

    private readonly MemoryRegisters _registers = new();
    private readonly ConcurrencyLimiter _batches = new(new() { PermitLimit = 1 });
    private readonly BlobNode _node;

    public BucketListTests() =>
        _node = new(new BlobOptions(), new(default, _registers, null!, null!, () => null, 1, () => { }));

    public void Dispose() => _batches.Dispose();

    [Fact]
    public async Task A_listing_needs_a_permit()
    {
        await ListAsync("/");
        using var taken = _batches.AttemptAcquire();
        Assert.True(taken.IsAcquired);
        Assert.Equal("SlowDown", (await Assert.ThrowsAsync<S3Exception>(() => ListAsync("/"))).Code);
    }

    [Fact]
    public async Task Pages_have_all_buckets_and_the_first_one_reads_only_a_part()
    {
        var names = Enumerable.Range(0, Buckets).Select(static number => $"b{number:000}").ToList();
        foreach (var name in names)
        {
            await _node.Catalog.UpdateBucketAsync(name, _ => new Bucket(name, 1, DateTimeOffset.UnixEpoch));
        }
        Assert.Equal(names, (await ListAsync("/"))["Name"]);
        var reads = 0;
        _registers.Before = request =>
        {
            reads += request is ReadRequest ? 1 : 0;
            return null;
        };
        var first = await ListAsync("/?max-buckets=100");
        Assert.InRange(reads, 100, Buckets - 1);
        var last = await ListAsync($"/?max-buckets=100&continuation-token={first["ContinuationToken"].Single()}");
        Assert.Equal(names, first["Name"].Concat(last["Name"]));
        Assert.Empty(last["ContinuationToken"]);
    }

    private async Task<ILookup<string, string>> ListAsync(string target)
    {
        using var call = Calls.Of("GET", target, store: _node, batches: _batches);
        using var answer = new MemoryStream();
        (call.Http.Response.Body, call.Rights) = (answer, AccessState.Initial.RightsOf(Caller.Anonymous));
        await BucketOperations.ListAsync(call);
        answer.Position = 0;
        return XElement.Load(answer).Descendants().ToLookup(static e => e.Name.LocalName, static e => e.Value);
    }
}
