namespace Synod.Api.S3.Tests;

/// <summary>Without listed domains, a node goes by the hosts that clients have used.</summary>
public sealed class SeenDomainTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Theory]
    [InlineData("put.test", "PUT /LOGS/first")]
    [InlineData("list.test", "GET /?x-id=ListBuckets")]
    public async Task A_missing_bucket_before_a_domain_in_use_reaches_no_object(string domain, string line)
    {
        var logs = await store.NewBucketAsync();
        await store.SendAsync(line.Replace("LOGS", logs, StringComparison.Ordinal), "", $"Host: {domain}");
        foreach (var header in new[] { "Host: missing", "Host: with.dots", "X-Forwarded-Host: missing" })
        {
            var answer = await store.SendAsync($"PUT /{logs}/a.txt", "photo", $"{header}.{domain}:9000");
            Assert.Equal("400 InvalidRequest", answer.Outcome);
            Assert.Contains("--s3-domains", answer.Element("Message"), StringComparison.Ordinal);
        }
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{logs}/a.txt"));
        Assert.Equal("200", await PutAsync(logs, domain));
    }

    [Theory]
    [InlineData("missing.s3.example.test")]
    [InlineData("with.dots.s3-eu.example.test:9000")]
    [InlineData("svc.s3.example.test")]
    public async Task A_missing_bucket_before_an_unused_endpoint_of_S3_changes_nothing(string host)
    {
        var logs = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{logs}/report", "kept");
        var check = await store.SendAsync("HEAD /", "", $"Host: {host}", "Authorization: AWS key:signature");
        Assert.StartsWith("400", check.Outcome, StringComparison.Ordinal);
        Assert.Equal("200", (await store.SendAsync($"GET /{logs}/report", "", $"Host: {host}")).Outcome);
        foreach (var line in new[] { $"PUT /{logs}/report", $"DELETE /{logs}/report", $"PUT /{logs}?acl", "PUT /new/" })
        {
            Assert.Equal("400 InvalidRequest", (await store.SendAsync(line, "", $"Host: {host}")).Outcome);
        }
        Assert.Equal("kept", await store.ReadAsync($"/{logs}/report"));
    }

    [Fact]
    public async Task A_client_that_begins_with_its_bucket_is_served_below_an_endpoint_of_S3()
    {
        var logs = await store.NewBucketAsync();
        Assert.Equal("200", (await store.SendAsync($"HEAD /{logs}", "", "Host: east.s3.first.test")).Outcome);
        Assert.Equal("200", await PutAsync(logs, "east.s3.first.test"));
        Assert.Equal("200", await PutAsync(logs, "store.s3.svc.cluster.local"));
        Assert.Equal("200", await PutAsync(logs, "store.s3-namespace"));
    }

    [Fact]
    public async Task A_host_that_was_served_stays_served()
    {
        var logs = await store.NewBucketAsync();
        foreach (var host in new[] { "inner.served.test", "served.test", "inner.served.test" })
        {
            Assert.Equal("200", await PutAsync(logs, host));
        }
    }

    [Fact]
    public async Task A_client_that_lists_a_bucket_in_the_path_is_served_below_a_domain_in_use()
    {
        var logs = await store.NewBucketAsync();
        Assert.Equal("200", await PutAsync(logs, "nested.test"));
        Assert.Equal("200", (await store.SendAsync($"GET /{logs}?list-type=2", "", "Host: inner.nested.test")).Outcome);
        Assert.Equal("200", await PutAsync(logs, "inner.nested.test"));
    }

    /// <summary>The host of a pod is below that of its service.</summary>
    [Fact]
    public async Task A_host_that_begins_like_that_of_the_node_is_served_below_a_domain_in_use()
    {
        var logs = await store.NewBucketAsync();
        Assert.Equal("200", await PutAsync(logs, "default.svc"));
        Assert.Equal("200", await PutAsync(logs, "n1.synod.default.svc"));
    }

    [Fact]
    public async Task A_request_that_reaches_no_bucket_teaches_nothing()
    {
        await store.SendAsync("GET /", "", "Host: scanned.test");
        await store.SendAsync("GET /favicon.ico", "", "Host: scanned.test");
        Assert.Equal("200", await PutAsync(await store.NewBucketAsync(), "files.scanned.test"));
    }

    [Fact]
    public async Task Unlisted_hosts_cause_one_warning()
    {
        var logs = await store.NewBucketAsync();
        await PutAsync(logs, "one.warned.test");
        await PutAsync(logs, "two.warned.test");
        Assert.Equal(1, store.Log.CountOf("--s3-domains"));
    }

    private async Task<string> PutAsync(string bucket, string host) =>
        (await store.SendAsync($"PUT /{bucket}/k", "", $"Host: {host}")).Outcome;
}
