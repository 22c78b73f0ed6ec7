using Amazon.S3;
using Amazon.S3.Transfer;

namespace Synod.EndToEnd.Tests.S3;

/// <summary>Unchanged S3 clients, with authentication on.</summary>
public sealed class S3ClientTests(ITestOutputHelper output)
{
    [Claim("29")]
    [Fact]
    public async Task The_AWS_SDK_streams_signed_payloads_and_parts_through_one_node_and_reads_through_another()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3);
        await s3.EnableAuthenticationAsync();
        var (writer, reader) = (s3.Client(s3.Nodes[1]), s3.Client(s3.Nodes[2]));
        using var transfer = new TransferUtility(writer);
        foreach (var length in new[] { 0, 4096, 4097, 2 << 20, (17 << 20) + 1 })
        {
            var (key, content) = ($"a b+ü/{length}", S3Cluster.Content(length, length));
            await transfer.UploadAsync(new MemoryStream(content), S3Cluster.Bucket, key);
            await reader.CopyObjectAsync(S3Cluster.Bucket, key, S3Cluster.Bucket, "copy");
            Assert.Equal(content, await S3Cluster.GetAsync(reader, key));
            Assert.Equal(content, await S3Cluster.GetAsync(writer, "copy"));
        }
        var listed = await reader.ListObjectsV2Async(new() { BucketName = S3Cluster.Bucket, Delimiter = "/" });
        Assert.Equal(("a b+ü/", "copy"), (listed.CommonPrefixes.Single(), listed.S3Objects.Single().Key));
        var rivals = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => S3Cluster.SucceedsAsync(
            s3.Client(s3.Nodes[i % 3]).PutObjectAsync(
                new() { BucketName = S3Cluster.Bucket, Key = "once", ContentBody = $"{i}", IfNoneMatch = "*" }))));
        Assert.Single(rivals, hasWon => hasWon);
        var refusal = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => reader.DeleteBucketAsync(S3Cluster.Bucket));
        Assert.Equal("BucketNotEmpty", refusal.ErrorCode);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("bash", "tools.sh", "s3cmd")]
    public Task A_further_client_works_unchanged(string program, string script, string argument) =>
        A_client_works_unchanged(program, script, argument);

    [Claim("29")]
    [Theory]
    [InlineData("/usr/bin/python3", "boto3_rules.py", "-v")]
    [InlineData("bash", "tools.sh", "aws")]
    [InlineData("bash", "tools.sh", "rclone")]
    public async Task A_client_works_unchanged(string program, string script, string argument)
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1, "--bcrypt-cost", "4");
        await s3.EnableAuthenticationAsync();
        var result = await RunningCommand.RunAsync(
            program, [Path.Combine(SynodExecutable.Root, "tests", "clients", "s3", script), argument],
            [
                ("S3_URL", s3.UrlOf(s3.Nodes[0])), ("ETCDCTL_ENDPOINTS", s3.Cluster.Endpoints),
                ("SYNOD", s3.Nodes[0].Executable),
                ("AWS_ACCESS_KEY_ID", "root"), ("AWS_SECRET_ACCESS_KEY", s3.Secret),
                ("AWS_DEFAULT_REGION", "us-east-1"),
            ],
            "");
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    [Fact]
    public async Task Neither_Redis_clients_nor_web_pages_reach_the_objects()
    {
        var port = $"{TestPorts.Take()}";
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1, "--listen-redis-urls", $"redis://127.0.0.1:{port}");
        var (client, url) = (s3.Client(s3.Nodes[0]), $"{s3.UrlOf(s3.Nodes[0])}/{S3Cluster.Bucket}/kept");
        await S3Cluster.PutAsync(client, "kept", [1]);
        Assert.Equal("", (await RunningCommand.RunAsync("redis-cli", "-p", port, "keys", "*")).Everything.Trim());
        Assert.Equal("OK", (await RunningCommand.RunAsync("redis-cli", "-p", port, "flushall")).Everything.Trim());
        Assert.Contains("AccessDenied", (await RunningCommand.RunAsync("curl", "-XDELETE", "-HOrigin: x", url)).Output);
        Assert.Equal([1], await S3Cluster.GetAsync(client, "kept"));
    }
}
