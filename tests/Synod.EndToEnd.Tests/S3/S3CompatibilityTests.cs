using System.Net;
using Amazon.S3;
using Amazon.S3.Model;

namespace Synod.EndToEnd.Tests.S3;

/// <summary>A node with users takes what clients send to other services of S3.</summary>
public sealed class S3CompatibilityTests(ITestOutputHelper output)
{
    /// <summary>What <c>mc anonymous set download ALIAS/bucket</c> stores.</summary>
    private const string WholeBucket = """
        {"Version": "2012-10-17", "Statement": [
          {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]},
           "Action": ["s3:GetBucketLocation", "s3:ListBucket"], "Resource": ["arn:aws:s3:::bucket"]},
          {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]},
           "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::bucket/*"]}]}
        """;

    /// <summary>What <c>mc anonymous set download ALIAS/bucket/open</c> stores.</summary>
    private const string OnePrefix = """
        {"Version": "2012-10-17", "Statement": [
          {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]},
           "Action": ["s3:GetBucketLocation"], "Resource": ["arn:aws:s3:::bucket"]},
          {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]},
           "Action": ["s3:ListBucket"], "Resource": ["arn:aws:s3:::bucket"],
           "Condition": {"StringEquals": {"s3:prefix": ["open"]}}},
          {"Sid": "", "Effect": "Allow", "Principal": {"AWS": ["*"]},
           "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::bucket/open*"]}]}
        """;

    [Claim("30")]
    [Fact]
    public async Task A_client_can_sign_for_any_region_and_create_a_bucket_there()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1, "--bcrypt-cost", "4");
        await s3.EnableAuthenticationAsync();
        foreach (var region in (string[])["eu-central-1", "auto"])
        {
            using var client = new AmazonS3Client(
                "root", s3.Secret,
                new AmazonS3Config { ServiceURL = s3.UrlOf(s3.Nodes[0]), AuthenticationRegion = region });
            await client.PutBucketAsync(new PutBucketRequest { BucketName = region, BucketRegionName = region });
            await client.PutObjectAsync(new() { BucketName = region, Key = "a", ContentBody = "text" });
            using var stored = await s3.Client(s3.Nodes[0]).GetObjectAsync(region, "a");
            Assert.Equal(4, stored.ContentLength);
        }
    }

    [Claim("31")]
    [Fact]
    public async Task The_download_policies_of_mc_open_a_bucket_or_one_prefix()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1, "--bcrypt-cost", "4");
        await s3.EnableAuthenticationAsync();
        var client = s3.Client(s3.Nodes[0]);
        await Task.WhenAll(S3Cluster.PutAsync(client, "open/a", [1]), S3Cluster.PutAsync(client, "other", [1]));
        using var stranger = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.Forbidden), await DownloadAsync());
        await client.PutBucketPolicyAsync(S3Cluster.Bucket, OnePrefix);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), await DownloadAsync());
        await client.PutBucketPolicyAsync(S3Cluster.Bucket, WholeBucket);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), await DownloadAsync());

        async Task<(HttpStatusCode Open, HttpStatusCode Other)> DownloadAsync()
        {
            using var open = await stranger.GetAsync($"{s3.UrlOf(s3.Nodes[0])}/{S3Cluster.Bucket}/open/a");
            using var other = await stranger.GetAsync($"{s3.UrlOf(s3.Nodes[0])}/{S3Cluster.Bucket}/other");
            return (open.StatusCode, other.StatusCode);
        }
    }
}
