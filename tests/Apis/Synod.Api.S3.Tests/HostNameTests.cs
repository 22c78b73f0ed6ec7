namespace Synod.Api.S3.Tests;

/// <summary>A request reaches the object that its client means, or none.</summary>
public sealed class HostNameTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Theory]
    [InlineData("", "localhost:9000")]
    [InlineData("", "LocalHost.")]
    [InlineData(".with.dots", "localhost")]
    [InlineData("", RunningStore.AdvertisedName)]
    public async Task The_bucket_before_a_name_of_the_node_is_served(string ending, string domain)
    {
        var (photos, logs) = (await store.NewBucketAsync(ending), await store.NewBucketAsync());
        var host = $"Host: {photos}.{domain}";
        Assert.Equal("204", (await store.SendAsync($"DELETE /{logs}", "", host)).Outcome);
        Assert.Equal("200", (await store.SendAsync($"PUT /{logs}/a.txt", "log")).Outcome);
        Assert.Equal("200", (await store.SendAsync($"PUT /{logs}/a.txt", "photo", host)).Outcome);
        Assert.Equal("log", await store.ReadAsync($"/{logs}/a.txt"));
        Assert.Equal("photo", await store.ReadAsync($"/{photos}/{logs}/a.txt"));
        Assert.Equal($"{logs}/a.txt", (await store.SendAsync("GET /?list-type=2", "", host)).Element("Key"));
        await store.SendAsync("PUT //copy", "", host, $"x-amz-copy-source: {logs}/a.txt");
        Assert.Equal("log", await store.ReadAsync($"/{photos}//copy"));
    }

    [Fact]
    public async Task A_bucket_in_the_host_name_is_created_and_deleted_and_no_other_one_stands_in_for_it()
    {
        const string Host = "Host: fresh.localhost";
        var logs = await store.NewBucketAsync();
        Assert.Equal("404 NoSuchBucket", (await store.SendAsync($"PUT /{logs}/a.txt", "x", Host)).Outcome);
        Assert.Equal("200", (await store.SendAsync("PUT /", "", Host)).Outcome);
        Assert.Equal("200", (await store.SendAsync("HEAD /fresh")).Outcome);
        var tooLong = $"PUT /abc/{new string('k', 1021)}";
        Assert.Equal("400 KeyTooLongError", (await store.SendAsync(tooLong, "", Host)).Outcome);
        Assert.Equal("204", (await store.SendAsync("DELETE /", "", Host)).Outcome);
        Assert.Equal("404", (await store.SendAsync("HEAD /fresh")).Outcome);
    }

    [Theory]
    [InlineData("localhost:9000")]
    [InlineData("127.0.0.1")]
    [InlineData("[::1]:9000")]
    [InlineData("ready")] // A bucket has this name, but no domain follows it.
    [InlineData(RunningStore.AdvertisedName)]
    public async Task A_bucket_in_the_path_is_served_at_a_known_host(string host)
    {
        var path = $"/{await store.NewBucketAsync()}/k";
        await store.SendAsync($"PUT {path}", "content", $"Host: {host}", $"X-Forwarded-Host: {host}");
        Assert.Equal("content", await store.ReadAsync(path));
    }

    [Theory]
    [InlineData("Host: BUCKET.example.test")]
    [InlineData("Host: BUCKET.s3.example.test:9000")]
    [InlineData("X-Forwarded-Host: BUCKET.localhost:8080")]
    [InlineData("X-Forwarded-Host: BUCKET.example.test, proxy")]
    [InlineData("Forwarded: for=10.0.0.1;Host=\"BUCKET.example.test:443\";proto=https")]
    public async Task A_request_that_can_mean_two_objects_is_refused(string header)
    {
        var (photos, logs) = (await store.NewBucketAsync(".eu"), await store.NewBucketAsync());
        header = header.Replace("BUCKET", photos, StringComparison.Ordinal);
        foreach (var line in new[] { $"PUT /{logs}/a.txt", $"GET /{logs}/a.txt", $"DELETE /{logs}", "GET /" })
        {
            Assert.Equal("400 InvalidRequest", (await store.SendAsync(line, "", header)).Outcome);
        }
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{logs}/a.txt"));
    }

    [Theory]
    [InlineData("Host: mistyped.storage.example.test")]
    [InlineData("Host: mistyped.minio:9000")]
    [InlineData("Host: mistyped.s3.svc.cluster.local")]
    [InlineData("Host: storage.example.test")]
    [InlineData("X-Forwarded-Host: mistyped.storage.example.test")]
    public async Task An_unknown_host_name_reaches_no_object(string header)
    {
        var reports = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{reports}/q1.pdf", "kept");
        foreach (var line in new[] { "GET /?x-id=ListBuckets", $"GET /{reports}/q1.pdf", $"DELETE /{reports}/q1.pdf" })
        {
            var answer = await store.SendAsync(line, "", header);
            Assert.Equal("400 InvalidRequest", answer.Outcome);
            Assert.Contains("--s3-domains", answer.Element("Message"), StringComparison.Ordinal);
        }
        Assert.Equal("kept", await store.ReadAsync($"/{reports}/q1.pdf"));
    }

    [Fact]
    public async Task A_request_whose_proxy_has_removed_a_missing_bucket_is_refused() => Assert.Equal(
        "400 InvalidRequest",
        (await store.SendAsync($"DELETE /{await store.NewBucketAsync()}", "", "X-Forwarded-Host: missing.localhost"))
            .Outcome);

    [Fact]
    public async Task A_client_cannot_create_the_bucket_that_would_make_its_host_ambiguous() => Assert.Equal(
        "400 InvalidRequest", (await store.SendAsync("PUT /files", "", "Host: files.example.test")).Outcome);

    [Theory]
    [InlineData("DELETE /BUCKET?x-id=DeleteObject")]
    [InlineData("PUT /BUCKET?x-id=PutObject")]
    [InlineData("GET /?list-type=2")]
    [InlineData("GET /?versions")]
    public async Task A_request_that_shows_that_its_path_lacks_the_bucket_is_refused(string line)
    {
        line = line.Replace("BUCKET", await store.NewBucketAsync(), StringComparison.Ordinal);
        Assert.Equal("400 InvalidRequest", (await store.SendAsync(line, "", "Host: missing")).Outcome);
    }

    [Fact]
    public async Task A_target_in_absolute_form_is_served()
    {
        var bucket = await store.NewBucketAsync();
        Assert.Equal("200", (await store.SendAsync($"PUT http://s3/{bucket}/a/../b%20c", "content")).Outcome);
        Assert.Equal("content", await store.ReadAsync($"/{bucket}/a/../b%20c"));
        var host = $"{bucket}.localhost:9000";
        Assert.Equal(
            "a/../b c", (await store.SendAsync($"GET http://{host}?prefix=a/", "", $"Host: {host}")).Element("Key"));
    }
}
