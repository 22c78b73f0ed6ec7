using System.Xml.Linq;
using Synod.Api.S3.Operations;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Contracts;

namespace Synod.Api.S3.Tests;

/// <summary>A script that keeps the first versions of a listing would delete them if they appeared again.</summary>
public sealed class VersionPagesTests
{
    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);

    private readonly BlobNode _store =
        new(new BlobOptions(), new(default, new MemoryRegisters(), null!, null!, () => null, 1, () => { }));

    [Theory]
    [InlineData(1, "", "d e f")]
    [InlineData(1, "c", "d e f")]
    [InlineData(0, "b c", "d e f")]
    [InlineData(-1, "c", "d e f")]
    [InlineData(-1, "a b c d", "e f")]
    [InlineData(0, "d f", "e")]
    [InlineData(1, "c d f", "e")]
    [InlineData(1, "c d e f", "")]
    public async Task A_listing_continues_after_deleted_versions(int clockStep, string deleted, string rest)
    {
        await PutAsync("f e d c b a", clockStep);
        var marker = await FirstMarkerAsync();
        await _store.Catalog.UpdateAsync(
            Bucket.KeyOf("k"), record => deleted.Split(' ').Aggregate(record, static (r, id) => r.WithoutVersion(id)));
        Assert.Equal(rest, await ListAfterAsync(marker));
    }

    [Fact]
    public async Task A_key_that_ended_with_its_page_does_not_begin_again()
    {
        await PutAsync("c b a");
        await PutAsync("z", key: "later");
        var marker = await FirstMarkerAsync();
        await _store.Catalog.UpdateAsync(Bucket.KeyOf("k"), static record => record.WithoutVersion("c"));
        Assert.Equal("z", await ListAfterAsync(marker));
    }

    [Fact]
    public async Task A_replaced_null_version_does_not_move_the_marker()
    {
        await PutAsync("d null b a");
        var marker = await FirstMarkerAsync();
        await PutAsync("null");
        Assert.Equal("d", await ListAfterAsync(marker));
    }

    [Theory]
    [InlineData("b", "c")]
    [InlineData("", "")]
    [InlineData("unknown", "a b c")]
    [InlineData("b.-1.x", "a b c")]
    public async Task A_client_can_name_a_version_itself(string marker, string rest)
    {
        await PutAsync("c b a");
        Assert.Equal(rest, await ListAfterAsync(marker));
    }

    [Fact]
    public async Task The_marker_is_a_plain_id_while_the_predecessor_can_get_it()
    {
        await PutAsync("d c b a");
        var link = new PeerEvent(PeerEventKind.LinkUp, default, PeerLane.Bulk, default, default, null);
        _store.Calls.Predecessors.Take(link with { FeatureLevel = LinkLevel.Predecessor });
        Assert.Equal("c", await FirstMarkerAsync());
        _store.Calls.Predecessors.Take(link with { FeatureLevel = LinkLevel.Own });
        Assert.NotEqual("c", await FirstMarkerAsync());
    }

    private async Task PutAsync(string ids, int clockStep = 1, string key = "k")
    {
        foreach (var (index, id) in ids.Split(' ').Index())
        {
            var version = new ObjectVersion(id, Bucket.Created.AddMilliseconds(index * clockStep)) { ETag = "e" };
            await _store.Catalog.UpdateAsync(Bucket.KeyOf(key), record => record.With(version));
        }
    }

    private async Task<string> FirstMarkerAsync() => (await ListAsync("max-keys=3"))["NextVersionIdMarker"].Single();

    private async Task<string> ListAfterAsync(string marker) =>
        string.Join(' ', (await ListAsync($"key-marker=k&version-id-marker={marker}"))["VersionId"]);

    private async Task<ILookup<string, string>> ListAsync(string query)
    {
        using var call = Calls.Of("GET", $"/b?versions&{query}", store: _store);
        using var answer = new MemoryStream();
        call.Http.Response.Body = answer;
        await new Listing(call, Bucket).SendVersionsAsync();
        answer.Position = 0;
        return XElement.Load(answer).Descendants().ToLookup(static e => e.Name.LocalName, static e => e.Value);
    }
}
