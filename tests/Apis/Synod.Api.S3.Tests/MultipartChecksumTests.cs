using System.Text;
using System.Text.RegularExpressions;
using Synod.Api.S3.Bodies;
using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Tests;

public sealed class MultipartChecksumTests(RunningStore store) : IClassFixture<RunningStore>
{
    private static readonly string[] Parts = [new('a', 5 << 20), "123456789"];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("crc32", true)]
    [InlineData("crc32c", true)]
    [InlineData("crc64nvme", true)]
    [InlineData("crc64nvme", false)]
    public async Task The_checksum_of_the_whole_object_is_verified_and_kept(string algorithm, bool partsHaveChecksums)
    {
        var upload = await UploadAsync(partsHaveChecksums ? algorithm : null);
        var (name, right) = ($"x-amz-checksum-{algorithm}", SumOf(algorithm, string.Concat(Parts)));
        var wrong = $"{name}: {SumOf(algorithm, "other")}";
        Assert.Equal("400 BadDigest", await CompleteAsync(upload, wrong));
        Assert.Equal(
            algorithm == "crc64nvme" ? "400 InvalidRequest" : "400 BadDigest",
            await CompleteAsync(upload, $"{name}: {right}", "x-amz-checksum-type: COMPOSITE"));
        Assert.Equal("404 NoSuchKey", await store.ReadAsync(upload.Path));
        Assert.Equal("200", await CompleteAsync(upload, $"{name}: {right}", "x-amz-checksum-type: FULL_OBJECT"));
        Assert.Equal(
            right, (await store.SendAsync($"HEAD {upload.Path}", "", "x-amz-checksum-mode: ENABLED")).Header(name));

        // A client repeats a completion whose answer it has missed.
        Assert.Equal("200", await CompleteAsync(upload, $"{name}: {right}"));
        Assert.Equal("400 BadDigest", await CompleteAsync(upload, wrong));
        Assert.Equal("400 InvalidRequest", await CompleteAsync(upload, "x-amz-mp-object-size: 1"));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("sha256", "-2")]
    [InlineData("crc32", "")]
    public async Task The_checksum_of_the_checksums_is_verified(string algorithm, string count)
    {
        var upload = await UploadAsync(algorithm);
        var right = SumOf(algorithm, [.. Parts.SelectMany(part => Convert.FromBase64String(SumOf(algorithm, part)))]);
        var name = $"x-amz-checksum-{algorithm}";
        Assert.Equal("400 BadDigest", await CompleteAsync(upload, $"{name}: {SumOf(algorithm, "other")}{count}"));
        Assert.Equal("400 BadDigest", await CompleteAsync(upload, $"{name}: {right}-3"));
        Assert.Equal(
            "400 BadDigest", await CompleteAsync(upload, $"{name}: {right}", "x-amz-checksum-type: FULL_OBJECT"));
        Assert.Equal("501 NotImplemented", await CompleteAsync(upload, "x-amz-checksum-xxhash3: AAAAAAAAAAA="));
        Assert.Equal("200", await CompleteAsync(upload, $"{name}: {right}{count}"));
    }

    [Fact]
    public async Task An_upload_cannot_choose_a_composite_CRC64() => Assert.Equal(
        "400 InvalidRequest",
        (await store.SendAsync(
            $"POST /{await store.NewBucketAsync()}/k?uploads", "", "x-amz-checksum-algorithm: CRC64NVME",
            "x-amz-checksum-type: COMPOSITE")).Outcome);

    [Theory]
    [InlineData("crc32")]
    [InlineData("sha256")]
    public async Task The_list_of_parts_has_the_checksum_of_the_last_upload_of_each(string algorithm)
    {
        var path = $"/{await store.NewBucketAsync()}/k";
        var id = (await store.SendAsync($"POST {path}?uploads")).Element("UploadId");
        foreach (var (number, content) in new[] { (1, "replaced"), (2, "second"), (1, "first") })
        {
            await store.SendAsync(
                $"PUT {path}?uploadId={id}&partNumber={number}", content,
                $"x-amz-checksum-{algorithm}: {SumOf(algorithm, content)}");
        }

        var list = (await store.SendAsync($"GET {path}?uploadId={id}")).Body;

        Assert.Equal(
            [SumOf(algorithm, "first"), SumOf(algorithm, "second")],
            Regex.Matches(list, $"<Checksum{algorithm.ToUpperInvariant()}>(.*?)<")
                .Select(static match => match.Groups[1].Value));
    }

    [Fact]
    public async Task The_listed_checksum_of_each_part_is_verified()
    {
        var upload = await UploadAsync("crc32");
        var swapped = upload.List.Replace(SumOf("crc32", Parts[1]), SumOf("crc32", Parts[0]), StringComparison.Ordinal);
        Assert.Equal("400 InvalidPart", await CompleteAsync(upload with { List = swapped }));
        Assert.Equal("200", await CompleteAsync(upload));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, "200")]
    [InlineData(false, "503 ServiceUnavailable")]
    public async Task A_part_is_read_again_only_if_its_upload_has_not_verified_the_checksum(
        bool isKnown, string outcome)
    {
        var upload = await UploadAsync("crc32");
        var catalog = store.Blobs.Catalog;
        var key = (await catalog.ReadBucketAsync(upload.Path.Split('/')[1]))!.KeyOf("k");
        // Each part gets a blob that does not exist, so that a read fails.
        await catalog.UpdateAsync(key, record => record.With(record.Multiparts[0] with
        {
            Parts =
            [
                .. record.Multiparts[0].Parts.Select(part => part with
                {
                    Extent = new Extent((ulong)part.Number, part.Extent.Size),
                    ChecksumFingerprint = isKnown ? part.ChecksumFingerprint : 0,
                }),
            ],
        }));
        var whole = $"x-amz-checksum-crc32: {SumOf("crc32", string.Concat(Parts))}";
        Assert.Equal(outcome, await CompleteAsync(upload, whole));
    }

    private static string SumOf(string algorithm, string content) => SumOf(algorithm, Encoding.ASCII.GetBytes(content));

    private static string SumOf(string algorithm, byte[] content)
    {
        using var checksum = new Checksum($"x-amz-checksum-{algorithm}");
        checksum.Append(content);
        return checksum.ToBase64();
    }

    private async Task<Upload> UploadAsync(string? algorithm)
    {
        var path = $"/{await store.NewBucketAsync()}/k";
        var (id, list) = ((await store.SendAsync($"POST {path}?uploads")).Element("UploadId"), "");
        foreach (var (index, part) in Parts.Index())
        {
            var (element, sum) = ($"Checksum{algorithm?.ToUpperInvariant()}", SumOf(algorithm ?? "md5", part));
            var stored = await store.SendAsync(
                $"PUT {path}?uploadId={id}&partNumber={index + 1}", part,
                algorithm is null ? [] : [$"x-amz-checksum-{algorithm}: {sum}"]);
            list += $"<Part><PartNumber>{index + 1}</PartNumber><ETag>{stored.Header("etag")}</ETag>"
                + (algorithm is null ? "</Part>" : $"<{element}>{sum}</{element}></Part>");
        }
        return new Upload(path, id, list);
    }

    private async Task<string> CompleteAsync(Upload upload, params string[] headers) => (await store.SendAsync(
        $"POST {upload.Path}?uploadId={upload.Id}", $"<Complete>{upload.List}</Complete>", headers)).Outcome;

    private sealed record Upload(string Path, string Id, string List);
}
