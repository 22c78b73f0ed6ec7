using System.Text;
using Synod.Api.S3.Forms;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;

namespace Synod.Api.S3.Tests;

/// <summary>Fields that the reference of S3 gives an answer, and spellings that it allows in a request.</summary>
public sealed class ReferenceTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const string Rule = "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Prefix>a</Prefix>"
        + "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation>"
        + "</AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>";

    private const string Policy = """{"expiration": "2030-01-31T12:00:00Z", "conditions": [{"key": "$a>>>???"}]}""";

    [Fact]
    public async Task Lifecycle_answers_repeat_the_minimum_size()
    {
        const string Header = Lifecycle.MinimumHeader;
        var path = $"/{await NewBucketWithRuleAsync()}?lifecycle";
        Assert.Equal("all_storage_classes_128K", (await store.SendAsync($"GET {path}")).Header(Header));
        var put = await store.SendAsync($"PUT {path}", Rule, $"{Header}: varies_by_storage_class");
        Assert.Equal("varies_by_storage_class", put.Header(Header));
        Assert.Equal("400 InvalidRequest", (await store.SendAsync($"PUT {path}", Rule, $"{Header}: x")).Outcome);
        Assert.Equal("varies_by_storage_class", (await store.SendAsync($"GET {path}")).Header(Header));
        Assert.Equal("all_storage_classes_128K", (await store.SendAsync($"PUT {path}", Rule)).Header(Header));
    }

    [Fact]
    public async Task An_upload_names_its_checksum_and_its_end()
    {
        var bucket = await NewBucketWithRuleAsync();
        Assert.Empty((await store.SendAsync($"POST /{bucket}/b?uploads")).Header("x-amz-abort-date"));
        var created = await store.SendAsync($"POST /{bucket}/a?uploads", "", "x-amz-checksum-algorithm: crc32");
        var path = $"/{bucket}/a?uploadId={created.Element("UploadId")}";
        var (parts, uploads) = (await store.SendAsync($"GET {path}"), await store.SendAsync($"GET /{bucket}?uploads"));
        Assert.Equal("COMPOSITE", created.Header("x-amz-checksum-type"));
        Assert.All([created, parts], static answer => Assert.Equal(
            ("r", "00:00:00 GMT"), (answer.Header("x-amz-abort-rule-id"), answer.Header("x-amz-abort-date")[^12..])));
        Assert.All([parts, uploads], static answer => Assert.Equal(
            ("CRC32", "COMPOSITE", "STANDARD"),
            (answer.Element("ChecksumAlgorithm"), answer.Element("ChecksumType"), answer.Element("StorageClass"))));

        var tag = (await store.SendAsync($"PUT {path}&partNumber=1", "x")).Header("etag");
        var completed = await store.SendAsync(
            $"POST {path}",
            $"<CompleteMultipartUpload><Part><PartNumber>\n 1\n</PartNumber><ETag>\n {tag}\n</ETag></Part>"
            + "</CompleteMultipartUpload>",
            "X-Forwarded-Proto: https");
        Assert.Equal($"https://s3/{bucket}/a", completed.Element("Location"));
    }

    [Fact]
    public async Task Buckets_and_objects_have_their_fields()
    {
        var bucket = await store.NewBucketAsync();
        Assert.Equal("us-east-1", (await store.SendAsync($"HEAD /{bucket}")).Header("x-amz-bucket-region"));
        var buckets = await store.SendAsync($"GET /?prefix={bucket}");
        Assert.Equal((bucket, "us-east-1"), (buckets.Element("Prefix"), buckets.Element("BucketRegion")));

        await store.SendAsync(
            $"PUT /{bucket}?versioning",
            "<VersioningConfiguration><Status> Enabled </Status></VersioningConfiguration>");
        var put = await store.SendAsync($"PUT /{bucket}/k", "", "x-amz-checksum-crc32: AAAAAA==");
        Assert.Equal("FULL_OBJECT", put.Header("x-amz-checksum-type"));
        foreach (var query in new[] { "max-keys=", "list-type=2&fetch-owner=True", "versions" })
        {
            var list = await store.SendAsync($"GET /{bucket}?{query}");
            Assert.Equal(
                ("CRC32", "FULL_OBJECT", Xml.OwnerId),
                (list.Element("ChecksumAlgorithm"), list.Element("ChecksumType"), list.Element("ID")));
        }
        var marker = (await store.SendAsync($"DELETE /{bucket}/k")).Header("x-amz-version-id");
        Assert.EndsWith("GMT", (await store.SendAsync($"GET /{bucket}/k?versionId={marker}")).Header("last-modified"));
        var deleted = await store.SendAsync(
            $"POST /{bucket}?delete", "<Delete><Quiet> 1 </Quiet><Object><Key>k</Key></Object></Delete>");
        Assert.Equal(("200", ""), (deleted.Outcome, deleted.Element("Key")));
    }

    [Theory]
    [InlineData("}]}", "},\r\n]}")]
    [InlineData("$a", @"\$a")]
    [InlineData("}]}", """}, ["starts-with", "$x-ignored", ""], ["eq", "$v", "\v\\$"]]}""")]
    [InlineData(":00Z", ":00.123456789Z")]
    [InlineData("12:00:00Z", "13:00+01:00")]
    public void A_policy_of_a_form_can_be_spelled_as_for_S3(string part, string replacement)
    {
        var bytes = Encoding.UTF8.GetBytes(Policy.Replace(part, replacement, StringComparison.Ordinal));
        var fields = new Dictionary<string, string> { ["key"] = "$a>>>???" };
        if (replacement.Contains("$v", StringComparison.Ordinal))
        {
            fields["v"] = "\v\\$";
        }
        var (base64, noon) = (Convert.ToBase64String(bytes), new DateTimeOffset(2030, 1, 31, 12, 0, 0, default));
        string[] forms =
        [
            base64, base64.TrimEnd('='), base64.Replace('+', '-').Replace('/', '_'),
            Convert.ToBase64String(bytes, Base64FormattingOptions.InsertLineBreaks) + "\n",
        ];
        Assert.All(forms, form =>
        {
            new FormPolicy(form).Check(fields, noon);
            Assert.Throws<S3Exception>(() => new FormPolicy(form).Check(fields, noon.AddSeconds(1)));
        });
    }

    private async Task<string> NewBucketWithRuleAsync()
    {
        var bucket = await store.NewBucketAsync();
        Assert.Equal("200", (await store.SendAsync($"PUT /{bucket}?lifecycle", Rule)).Outcome);
        return bucket;
    }
}
