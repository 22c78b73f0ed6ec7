using System.Security.Cryptography;
using System.Text;
using Synod.Api.S3.Bodies;
using Synod.Blobs.Chunks;

namespace Synod.Api.S3.Tests;

[Trait("Category", "Slow")]
public sealed class CopyTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const int ChunkBytes = ChunkId.ContentBytesMax;
    private const int PartBytes = 5 << 20;

    private static readonly string[] Parts = [TextOf(1, PartBytes), TextOf(2, PartBytes), ""];
    private static readonly string Whole = string.Concat(Parts);

    [Theory]
    [InlineData("crc32", null)]
    [InlineData("crc64nvme", null)]
    [InlineData("sha256", null)]
    [InlineData("crc32", "sha1")]
    public async Task A_copy_shares_the_chunks_of_all_parts_and_has_the_checksum_of_its_content(
        string algorithm, string? requested)
    {
        var (bucket, uploadId) = await UploadAsync(algorithm);
        var files = CountChunks();

        var copy = await store.SendAsync(
            $"PUT /{bucket}/copy", "", $"x-amz-copy-source: {bucket}/source", $"x-amz-checksum-algorithm: {requested}");

        var kept = requested ?? algorithm;
        Assert.Equal(SumOf(kept, Whole), copy.Element($"Checksum{kept.ToUpperInvariant()}"));
        Assert.Equal(files, CountChunks());
        Assert.Equal(
            (await store.SendAsync($"HEAD /{bucket}/source")).Header("etag"),
            (await store.SendAsync($"HEAD /{bucket}/copy")).Header("etag"));
        Assert.Equal("404 NoSuchUpload", (await store.SendAsync($"DELETE /{bucket}/copy?uploadId={uploadId}")).Outcome);
        await store.SendAsync($"DELETE /{bucket}/source");
        Assert.True(Whole == await store.ReadAsync($"/{bucket}/copy"));
        Assert.True(Parts[1] == (await store.SendAsync($"GET /{bucket}/copy?partNumber=2")).Body);
    }

    [Theory]
    [InlineData(0, PartBytes, true)]
    [InlineData(PartBytes + ChunkBytes, ChunkBytes, true)]
    [InlineData(2 * ChunkBytes, PartBytes - ChunkBytes, false)] // The short chunk of the first part is not the last.
    [InlineData(1, ChunkBytes, false)]
    [InlineData(0, ChunkBytes + 1, false)]
    public async Task A_copied_part_needs_new_chunks_only_if_its_range_has_others(int start, int length, bool isShared)
    {
        var (bucket, _) = await UploadAsync("crc32");
        var (files, content) = (CountChunks(), Whole.Substring(start, length));
        var id = (await store.SendAsync($"POST /{bucket}/copy?uploads")).Element("UploadId");

        var part = await store.SendAsync(
            $"PUT /{bucket}/copy?uploadId={id}&partNumber=1", "", $"x-amz-copy-source: {bucket}/source",
            $"x-amz-copy-source-range: bytes={start}-{start + length - 1}");

        var md5 = CryptographicOperations.HashData(HashAlgorithmName.MD5, Encoding.ASCII.GetBytes(content));
        Assert.Contains(Convert.ToHexStringLower(md5), part.Element("ETag"), StringComparison.Ordinal);
        Assert.Equal(isShared, files == CountChunks());
        await store.SendAsync(
            $"POST /{bucket}/copy?uploadId={id}",
            $"<Complete><Part><PartNumber>1</PartNumber><ETag>{part.Element("ETag")}</ETag></Part></Complete>");
        Assert.True(content == await store.ReadAsync($"/{bucket}/copy"));
    }

    private static string TextOf(int seed, int length) => new Random(seed).GetString("abcdefghijklmnop", length);

    private static string SumOf(string algorithm, string content)
    {
        using var checksum = new Checksum($"x-amz-checksum-{algorithm}");
        checksum.Append(Encoding.ASCII.GetBytes(content));
        return checksum.ToBase64();
    }

    private int CountChunks() =>
        Directory.GetFiles(Path.Combine(store.DataDirectory, "chunks"), "*", SearchOption.AllDirectories)
            .Count(static path => Path.GetFileName(path).Length == 2 * ChunkId.Bytes);

    private async Task<(string Bucket, string UploadId)> UploadAsync(string algorithm)
    {
        var (bucket, list) = (await store.NewBucketAsync(), "");
        var id = (await store.SendAsync($"POST /{bucket}/source?uploads", "", $"x-amz-checksum-algorithm: {algorithm}"))
            .Element("UploadId");
        foreach (var (index, part) in Parts.Index())
        {
            var stored = await store.SendAsync($"PUT /{bucket}/source?uploadId={id}&partNumber={index + 1}", part);
            list += $"<Part><PartNumber>{index + 1}</PartNumber><ETag>{stored.Header("etag")}</ETag></Part>";
        }
        var completed = await store.SendAsync($"POST /{bucket}/source?uploadId={id}", $"<Complete>{list}</Complete>");
        Assert.Equal("200", completed.Outcome);
        return (bucket, id);
    }
}
