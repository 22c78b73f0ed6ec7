using Synod.Api.S3.Protocol;
using Synod.Api.S3.Settings;

namespace Synod.Api.S3.Tests;

public sealed class SettingTests(RunningStore store) : IClassFixture<RunningStore>, IAsyncLifetime
{
    private const string Policy = """
        {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/a/*"}}
        """;

    private const string Rule = "<LifecycleConfiguration><Rule><Status>Enabled</Status>"
        + "<Filter><Prefix>a</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>";

    private const string Origin = "Origin: https://app.example.com";

    /// <summary>A node serves objects before it is ready.</summary>
    public async ValueTask InitializeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while ((await store.SendAsync("GET /minio/health/ready")).Outcome != "200")
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("Allow", "Deny")]
    [InlineData("\"Effect\": \"Allow\"", "\"Effect\": \"Deny\", \"Effect\": \"Allow\"")]
    [InlineData("\"*\"", "{\"AWS\": [\"*\", \"alice\"]}")]
    [InlineData("\"*\"", "{\"Service\": \"*\"}")]
    [InlineData("\"*\"", "[]")]
    [InlineData("\"*\"", "null")]
    [InlineData("Principal", "NotPrincipal")]
    [InlineData("s3:GetObject", "s3:*")]
    [InlineData("s3:GetObject", "s3:PutObject")]
    [InlineData("s3:GetObject", "s3:ListBucket")]
    [InlineData(":::b/", ":::bb/")]
    [InlineData("a/*", "${aws:username}/*")]
    [InlineData("}}", ", \"Condition\": {\"IpAddress\": {\"aws:SourceIp\": \"10.0.0.0/8\"}}}}")]
    [InlineData("}}", ", \"Condition\": {\"StringLike\": {\"aws:Referer\": \"x\"}}}}")]
    [InlineData("}}", ", \"Condition\": {\"StringLike\": {\"s3:prefix\": \"x\"}}}}")]
    public void A_policy_that_is_not_understood_in_full_is_refused(string part, string replacement)
    {
        Assert.True(new BucketPolicy("b", Policy).Allows(BucketPolicy.GetObject, "a/1", ""));
        var changed = Policy.Replace(part, replacement, StringComparison.Ordinal);
        Assert.Equal("MalformedPolicy", Assert.Throws<S3Exception>(() => new BucketPolicy("b", changed)).Code);
    }

    [Theory]
    [InlineData("a*b*c", "a/xbbc", true)]
    [InlineData("a*b*c", "a/xbbcd", false)]
    [InlineData("a?", "a😀", true)]
    [InlineData("a??", "a😀", false)]
    [InlineData("a*", "a", true)]
    [InlineData("a", "A", false)]
    public void Wildcards_match_whole_characters(string pattern, string text, bool matches) =>
        Assert.Equal(matches, Wildcards.MatchAny([pattern], text));

    [Theory]
    [InlineData("<Prefix>a</Prefix>", "a")]
    [InlineData("<Prefix>a</Prefix>", "<prefix>a</prefix>")]
    [InlineData("<Prefix>a</Prefix>", "<Prefix>a</Prefix><Prefix>b</Prefix>")]
    [InlineData("<Prefix>a</Prefix>", "<Prefix>a</Prefix><Tag><Key>k</Key></Tag>")]
    [InlineData("<Prefix>a</Prefix>", "<And><Tag/></And>")]
    [InlineData("<Filter>", "<Prefix>b</Prefix><Filter>")]
    [InlineData("Enabled", "enabled")]
    [InlineData(">1<", ">0<")]
    [InlineData(">1<", ">1.5<")]
    [InlineData("<Days>1</Days>", "")]
    [InlineData("<Days>1</Days>", "<Date>01/02/2030</Date>")]
    [InlineData("<Days>1</Days>", "<Days>1</Days><Date>2030-01-01T00:00:00Z</Date>")]
    [InlineData("</Rule>", "<Transition><Days>1</Days></Transition></Rule>")]
    public void A_lifecycle_rule_that_is_not_understood_in_full_is_refused(string part, string replacement)
    {
        Assert.Equal("a", Lifecycle.Read(Xml.Parse(Rule), () => "id").Single().Prefix);
        var changed = Xml.Parse(Rule.Replace(part, replacement, StringComparison.Ordinal));
        Assert.Throws<S3Exception>(() => Lifecycle.Read(changed, () => "id"));
    }

    [Fact]
    public async Task Without_authentication_a_rule_opens_only_the_objects_of_its_bucket_to_a_page()
    {
        var (open, other) = (await store.NewBucketAsync(), await store.NewBucketAsync());
        await store.SendAsync($"PUT /{other}/secret", "x");
        await store.SendAsync($"PUT /{open}?cors", "<CORSConfiguration><CORSRule><AllowedMethod>PUT</AllowedMethod>"
            + "<AllowedOrigin>https://*.example.com</AllowedOrigin></CORSRule></CORSConfiguration>");
        Assert.Equal("200", (await store.SendAsync($"PUT /{open}/k", "x", Origin)).Outcome);
        string[][] refused =
        [
            [$"PUT /{open}/k", "Origin: https://example.com.evil.test"], [$"PUT /{other}/k", Origin],
            [$"DELETE /{open}/k", Origin], [$"DELETE /{open}/k", Origin, "Access-Control-Request-Method: PUT"],
            [$"PUT /{open}?cors", Origin], [$"PUT /{open}/k?x-amz-copy-source={other}/secret", Origin],
        ];
        await Assert.AllAsync(
            refused, async each =>
                Assert.Equal("403 AccessDenied", (await store.SendAsync(each[0], "", each[1..])).Outcome));
    }

    /// <summary>Each header is compared with all patterns, for a caller that needs no login.</summary>
    [Theory]
    [InlineData(100, "200")]
    [InlineData(101, "403 AccessForbidden")]
    [Checklist("30")]
    public async Task A_preflight_names_no_more_headers_than_a_request_can_have(int headers, string outcome)
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{bucket}?cors", "<CORSConfiguration><CORSRule><AllowedMethod>PUT</AllowedMethod>"
            + "<AllowedOrigin>*</AllowedOrigin><AllowedHeader>X-*-a</AllowedHeader></CORSRule></CORSConfiguration>");
        var names = string.Join(',', Enumerable.Range(0, headers).Select(static number => $"x-{number}-A"));
        var answer = await store.SendAsync(
            $"OPTIONS /{bucket}/k", "", Origin, "Access-Control-Request-Method: PUT",
            $"Access-Control-Request-Headers: {names}");
        Assert.Equal(outcome, answer.Outcome);
    }

    [Fact]
    [Checklist("30")]
    public void Patterns_of_a_policy_are_not_compared_with_a_prefix_that_is_longer_than_any_key()
    {
        var policy = new BucketPolicy("bucket", """
            {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket",
            "Resource": "arn:aws:s3:::bucket", "Condition": {"StringLike": {"s3:prefix": "*"}}}}
            """);
        Assert.True(policy.Allows(BucketPolicy.List, "", new string('a', RequestTarget.KeyBytesMax)));
        Assert.False(policy.Allows(BucketPolicy.List, "", new string('a', RequestTarget.KeyBytesMax + 1)));
    }

    [Theory]
    [InlineData("/minio/health/live", "200")]
    [InlineData("/minio/health/cluster", "200")]
    [InlineData("/minio/health/cluster?maintenance=true", "412")]
    [InlineData("/minio/health/other", "404 NoSuchBucket")]
    public async Task The_port_has_health_pages(string path, string outcome) =>
        Assert.Equal(outcome, (await store.SendAsync($"GET {path}")).Outcome);
}
