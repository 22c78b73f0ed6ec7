namespace Synod.EndToEnd.Tests.S3;

public sealed class S3WebTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Policies_forms_lifecycle_rules_and_access_keys_work_through_every_node()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 3, "--bcrypt-cost", "4");
        await s3.EnableAuthenticationAsync();
        var result = await RunningCommand.RunAsync(
            "/usr/bin/python3", [Path.Combine(SynodExecutable.Root, "tests", "clients", "s3", "web_rules.py"), "-v"],
            [
                ("S3_URLS", $"{s3.UrlOf(s3.Nodes[0])} {s3.UrlOf(s3.Nodes[1])}"),
                ("SYNOD", await SynodExecutable.PathAsync()), ("ETCDCTL_ENDPOINTS", s3.Cluster.Endpoints),
                ("AWS_ACCESS_KEY_ID", "root"), ("AWS_SECRET_ACCESS_KEY", s3.Secret),
                ("AWS_DEFAULT_REGION", "us-east-1"), ("AWS_EC2_METADATA_DISABLED", "true"),
            ],
            "");
        Assert.True(result.ExitCode == 0, result.Everything);
    }
}
