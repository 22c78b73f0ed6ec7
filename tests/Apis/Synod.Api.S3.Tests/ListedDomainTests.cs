namespace Synod.Api.S3.Tests;

/// <summary>The node has a list of the host names that its clients use.</summary>
public sealed class ListedDomainTests(StoreWithDomain store) : IClassFixture<StoreWithDomain>
{
    [Fact]
    public async Task The_bucket_before_a_listed_name_is_served()
    {
        var (photos, logs) = (await store.NewBucketAsync(), await store.NewBucketAsync());
        var host = $"Host: {photos}.{StoreWithDomain.Domain}";
        Assert.Equal("204", (await store.SendAsync($"DELETE /{logs}", "", host)).Outcome);
        Assert.Equal("200", (await store.SendAsync($"PUT /{logs}/a.txt", "photo", host)).Outcome);
        Assert.Equal("photo", await store.ReadAsync($"/{photos}/{logs}/a.txt"));
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{logs}/a.txt"));
    }

    [Theory]
    [InlineData("localhost:9000")]
    [InlineData("127.0.0.1")]
    [InlineData("[::ffff:127.0.0.1]:9000")]
    [InlineData("storage")]
    [InlineData(RunningStore.AdvertisedName)]
    [InlineData(StoreWithDomain.Domain)]
    public async Task A_bucket_in_the_path_is_served_at_a_clear_host(string host)
    {
        var path = $"/{await store.NewBucketAsync()}/k";
        await store.SendAsync($"PUT {path}", "content", $"Host: {host}", $"X-Forwarded-Host: {host}");
        Assert.Equal("content", await store.ReadAsync(path));
    }

    [Theory]
    [InlineData("Host: missing.example.test")]
    [InlineData("Host: no_bucket." + StoreWithDomain.Domain)]
    [InlineData("X-Forwarded-Host: missing.example.test")]
    [InlineData("Forwarded: host=missing." + StoreWithDomain.Domain)]
    public async Task Every_other_name_with_a_dot_is_refused(string header)
    {
        var logs = await store.NewBucketAsync();
        Assert.Equal("400 InvalidRequest", (await store.SendAsync($"PUT /{logs}/a.txt", "x", header)).Outcome);
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{logs}/a.txt"));
    }
}

public sealed class StoreWithDomain : RunningStore
{
    public const string Domain = "objects.localhost";

    protected override IReadOnlyList<string> Domains => [Domain];
}
