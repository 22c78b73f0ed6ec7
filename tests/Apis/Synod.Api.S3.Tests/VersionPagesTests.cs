using System.Xml.Linq;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;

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
    [InlineData(-1, "c f", "d e")]
    [InlineData(1, "a b c d", "e f")]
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
    public async Task A_client_can_name_a_version_itself(string marker, string rest)
    {
        await PutAsync("c b a");
        Assert.Equal(rest, await ListAfterAsync(marker));
    }

    [Theory]
    [InlineData("unknown")]
    [InlineData("x.y.-1")]
    [InlineData("..")]
    public async Task A_marker_that_names_no_version_is_refused(string marker)
    {
        await PutAsync("c b a");
        Assert.Equal("InvalidArgument", (await Assert.ThrowsAsync<S3Exception>(() => ListAfterAsync(marker))).Code);
    }

    [Fact]
    public void With_any_clocks_and_deletions_a_marker_gives_the_exact_rest_or_nothing()
    {
        var random = new Random(1);
        for (var trial = 0; trial < 5000; trial++)
        {
            var versions = "a b null d e".Split(' ')
                .Select(id => new ObjectVersion(id, Bucket.Created.AddSeconds(random.Next(4)))).ToList();
            var listed = random.Next(versions.Count) + 1;
            var marker = VersionMarker.After(versions[listed - 1].Id, versions).ToString();
            var kept = versions.FindAll(_ => random.Next(2) == 0);

            if (VersionMarker.Parse(marker).RestOf(kept) is { } rest)
            {
                Assert.Equal(versions.Skip(listed).Where(kept.Contains), rest);
            }
            else
            {
                Assert.DoesNotContain(versions[listed - 1], kept);
                Assert.DoesNotContain(versions[listed], kept);
            }
        }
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
