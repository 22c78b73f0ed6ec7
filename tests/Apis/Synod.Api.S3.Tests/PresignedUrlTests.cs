using Synod.Api.S3.Protocol;
using Synod.Api.S3.Signatures;

namespace Synod.Api.S3.Tests;

/// <summary>The values are the published example of Signature Version 4.</summary>
public sealed class PresignedUrlTests
{
    private const string Secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
    private const string Url = "/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256"
        + "&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_request"
        + "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
        + "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404";

    [Fact]
    public void A_url_is_valid_until_it_expires()
    {
        Assert.True(IsValid(Url, age: 86400));
        Assert.Equal("AccessDenied", Assert.Throws<S3Exception>(() => IsValid(Url, age: 86401)).Code);
        Assert.Equal("RequestTimeTooSkewed", Assert.Throws<S3Exception>(() => IsValid(Url, age: -901)).Code);
    }

    [Theory]
    [InlineData("test.txt", "other.txt")]
    [InlineData("test.txt", "a/../test.txt")]
    [InlineData("86400", "86401")]
    [InlineData("?", "?versionId=1&")]
    [InlineData("?", "?tagging&")]
    [InlineData("d404", "")]
    public void A_changed_url_is_not_valid(string old, string changed) =>
        Assert.False(IsValid(Url.Replace(old, changed, StringComparison.Ordinal)));

    [Fact]
    public void A_url_serves_one_method() => Assert.False(IsValid(Url, method: "DELETE"));

    [Fact]
    public void The_holder_cannot_add_a_copy_source() =>
        Assert.Equal(403, Assert.Throws<S3Exception>(() => IsValid(Url, header: "X-Amz-Copy-Source")).Status);

    private static bool IsValid(string url, string method = "GET", int age = 0, string header = "User-Agent")
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromSeconds(age));
        using var call = Calls.Of(method, url, time);
        call.Http.Request.Headers.Host = "examplebucket.s3.amazonaws.com";
        call.Http.Request.Headers[header] = "b/k";
        return new SignedRequest(call).Verify(Secret) is not null;
    }
}
