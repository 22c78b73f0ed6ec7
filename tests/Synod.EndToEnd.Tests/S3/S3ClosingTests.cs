using System.Text.Json.Nodes;
using Amazon.S3;

namespace Synod.EndToEnd.Tests.S3;

public sealed class S3ClosingTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_client_gets_its_key_before_authentication_begins_and_is_never_refused()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 1);
        var node = s3.Nodes[0];
        await node.WaitForLastFormatAsync();
        var added = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "user", "add", "shop", "--bucket", S3Cluster.Bucket, "--json",
            "--timeout=60", "--endpoints", node.ClientUrl);
        var keys = JsonNode.Parse(added.Output)!;
        using var shop = new AmazonS3Client(
            (string)keys["aws_access_key_id"]!, (string)keys["aws_secret_access_key"]!,
            new AmazonS3Config { ServiceURL = s3.UrlOf(node), MaxErrorRetry = 0 });
        var stranger = s3.Client(node);
        await S3Cluster.PutAsync(shop, "before", [1]);

        await s3.EnableAuthenticationAsync();

        Assert.Equal([1], await S3Cluster.GetAsync(shop, "before"));
        Assert.False(await S3Cluster.SucceedsAsync(S3Cluster.GetAsync(stranger, "before")));
    }
}
