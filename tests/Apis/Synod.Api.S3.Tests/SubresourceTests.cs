using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Tests;

public sealed class SubresourceTests
{
    [Theory]
    [InlineData("/b/k?tagging=true", "tagging")]
    [InlineData("/b/k?versionId=1&acl=null", "acl")]
    [InlineData("/b?policy=1", "policy")]
    [InlineData("/b?unknown", "unknown")]
    [InlineData("/b/k?x-id=PutObject", null)]
    public void A_request_about_a_setting_is_not_taken_for_one_about_its_object(string target, string? setting) =>
        Assert.Equal(setting, new RequestTarget(target).Subresource);
}
