namespace Synod.Api.S3.Tests;

/// <summary>A check that a client asks for is made, or the request is refused.</summary>
public sealed class RequestedCheckTests(RunningStore store) : IClassFixture<RunningStore>
{
    /// <summary>The text whose checksums are published with each CRC.</summary>
    private const string Digits = "123456789";
    private const string Crc32 = "y/Q5Jg==";
    private const string Date = "Sat, 01 Jan 2000 00:00:00 GMT";
    private const string Copy = "x-amz-copy-source: BUCKET/source";
    private const string Streamed = "x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER";
    private const string Pieces = $"9\r\n{Digits}\r\n0\r\nx-amz-checksum-crc32:{Crc32}\r\n\r\n";
    private const string Refused = "501 NotImplemented";

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("403 AccessDenied", "PUT /k", "x-amz-expected-bucket-owner: 111122223333")]
    [InlineData("403 AccessDenied", "PUT /k", Copy, "x-amz-source-expected-bucket-owner: 111122223333")]
    [InlineData(Refused, "PUT /k", Copy, "x-amz-copy-source-server-side-encryption-customer-algorithm: AES256")]
    [InlineData(Refused, "PUT /k", Copy, "x-amz-copy-source-range: bytes=0-0")]
    [InlineData(Refused, "PUT /k", Copy, $"x-amz-checksum-crc32: {Crc32}")]
    [InlineData(Refused, "PUT /k", Copy, "Content-MD5: AAAAAAAAAAAAAAAAAAAAAA==")]
    [InlineData(Refused, "PUT /k", Copy, "x-amz-checksum-algorithm: XXHASH3")]
    [InlineData("400 InvalidArgument", "PUT /k", Copy, "x-amz-copy-source-if-unmodified-since: 2000-01-01")]
    [InlineData("400 InvalidArgument", "PUT /k", Copy, "x-amz-copy-source-if-modified-since: tomorrow")]
    [InlineData("400 InvalidArgument", "PUT /k", Copy, "x-amz-metadata-directive: replace")]
    [InlineData("400 InvalidArgument", "GET /k", "If-Unmodified-Since: 2000-01-01")]
    [InlineData("400 InvalidArgument", "PUT /k?versionId=1")]
    [InlineData("400 InvalidRequest", "PUT /k", "x-amz-sdk-checksum-algorithm: CRC32")]
    [InlineData("400 IncompleteBody", "PUT /k", "x-amz-decoded-content-length: 5")]
    [InlineData("400 BadDigest", "PUT /k?x-amz-checksum-crc32=y%2FQ5Jg%3D%3D")]
    [InlineData(
        "400 XAmzContentSHA256Mismatch",
        "PUT /k?X-Amz-Content-Sha256=0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData(Refused, "PUT /k", "x-amz-copy-source-if-match: other")]
    [InlineData(Refused, "PUT /k", "Content-Range: bytes 0-0/9")]
    [InlineData(Refused, "PUT /k", "x-amz-mp-object-size: 9")]
    [InlineData(Refused, "PUT /k", $"If-Modified-Since: {Date}")]
    [InlineData(Refused, "DELETE /k", $"If-Modified-Since: {Date}")]
    [InlineData(Refused, "DELETE /k?tagging", "If-Match: other")]
    [InlineData(Refused, "GET /k?tagging", "If-Match: other")]
    [InlineData(Refused, "POST /k?uploads", "If-None-Match: *")]
    [InlineData(Refused, "POST /k?uploads", $"x-amz-checksum-crc32: {Crc32}")]
    [InlineData(Refused, "POST /k?uploads", "x-amz-checksum-algorithm: XXHASH3")]
    [InlineData(Refused, "PUT /k?uploadId=1&partNumber=1", "If-Match: other")]
    [InlineData(Refused, "POST /?delete", "If-Match: other")]
    [InlineData(Refused, "PUT /", "If-None-Match: *")]
    [InlineData("404 NoSuchKey", "DELETE /missing", "If-Match: *")]
    public async Task A_request_whose_check_fails_or_cannot_be_made_changes_nothing(
        string outcome, string line, params string[] headers)
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{bucket}/k", "old");
        await store.SendAsync($"PUT /{bucket}/source", "source");
        var answer = await store.SendAsync(
            line.Replace(" /", $" /{bucket}/", StringComparison.Ordinal), "",
            [.. headers.Select(header => header.Replace("BUCKET", bucket, StringComparison.Ordinal))]);
        Assert.Equal((outcome, "old"), (answer.Outcome, await store.ReadAsync($"/{bucket}/k")));
    }

    [Theory]
    [InlineData("200", "", Digits, "x-amz-expected-bucket-owner: synod")]
    [InlineData("200", "?x-amz-checksum-crc32=y%2FQ5Jg%3D%3D", Digits)]
    [InlineData("200", "?x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32", Digits)]
    [InlineData("200", "", Pieces, Streamed, "x-amz-trailer: x-amz-checksum-crc32")]
    [InlineData("400 InvalidRequest", "", Pieces, Streamed)]
    [InlineData(
        "400 BadDigest", "", Pieces, Streamed, "x-amz-trailer: x-amz-checksum-crc32", "x-amz-checksum-crc32: AAAAAQ==")]
    public async Task A_checksum_counts_wherever_it_is_stated(
        string outcome, string query, string body, params string[] headers)
    {
        var line = $"PUT /{await store.NewBucketAsync()}/k{query}";
        Assert.Equal(
            outcome, (await store.SendAsync(line, body, [.. headers, "x-amz-decoded-content-length: 9"])).Outcome);
    }

    [Fact]
    public async Task Only_one_of_two_conditional_deletions_succeeds_in_a_bucket_with_versions()
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{bucket}?versioning", "<V><Status>Enabled</Status></V>");
        await store.SendAsync($"PUT /{bucket}/k", "old");
        Assert.Equal("204", (await store.SendAsync($"DELETE /{bucket}/k", "", "If-Match: *")).Outcome);
        Assert.Equal("404 NoSuchKey", (await store.SendAsync($"DELETE /{bucket}/k", "", "If-Match: *")).Outcome);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5000)] // Such a copy shares the chunks of its source.
    public async Task A_copy_gets_the_checksum_that_the_client_asks_for(int padding)
    {
        var (bucket, content) = (await store.NewBucketAsync(), Digits + new string('x', padding));
        var sum = Convert.ToBase64String(
            System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.ASCII.GetBytes(content)));
        await store.SendAsync($"PUT /{bucket}/source", content);
        var copied = await store.SendAsync(
            $"PUT /{bucket}/k", "", $"x-amz-copy-source: {bucket}/source", "x-amz-checksum-algorithm: SHA256");
        var read = await store.SendAsync($"GET /{bucket}/k", "", "x-amz-checksum-mode: ENABLED");
        Assert.Equal(
            (sum, sum, content), (copied.Element("ChecksumSHA256"), read.Header("x-amz-checksum-sha256"), read.Body));
    }

    [Fact]
    public async Task A_new_bucket_keeps_its_tags()
    {
        await store.SendAsync(
            "PUT /tagged",
            "<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>b</Value></Tag></Tags>"
            + "</CreateBucketConfiguration>");
        Assert.Equal("b", (await store.SendAsync("GET /tagged?tagging")).Element("Value"));
    }
}
