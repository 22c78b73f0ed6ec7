using Synod.Client.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>Endpoints and prefixes mean the same as for etcdctl.</summary>
public sealed class NotationTests
{
    [Theory]
    [InlineData("127.0.0.1:2379", "http://127.0.0.1:2379/")]
    [InlineData("http://a:1, b:2", "http://a:1/ http://b:2/")]
    [InlineData("[::1]:5", "http://[::1]:5/")]
    public void Endpoints_are_parsed_in_the_notation_of_etcdctl(string text, string expected) =>
        Assert.Equal(expected, string.Join(' ', EtcdEndpoints.Parse(text)));

    [Theory]
    [InlineData("unix://a", "only http")]
    [InlineData("", "no endpoint")]
    [InlineData("a:b:c", "not an endpoint")]
    public void Other_endpoints_are_refused(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => EtcdEndpoints.Parse(text)).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("a", "61", "62")]
    [InlineData("", "00", "00")]
    [InlineData("a\u007f", "617F", "6180")]
    public void A_prefix_ends_before_the_next_greater_string(string prefix, string key, string end)
    {
        var range = KeyRange.Prefix(prefix);
        Assert.Equal((key, end), (Convert.ToHexString(range.Key.Span), Convert.ToHexString(range.RangeEnd.Span)));
    }
}
