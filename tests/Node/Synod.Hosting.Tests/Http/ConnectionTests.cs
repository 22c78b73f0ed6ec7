using System.Buffers;
using System.Text;
using Synod.Hosting.Http;

namespace Synod.Hosting.Tests.Http;

/// <summary>What the host changes between a socket and Kestrel.</summary>
public sealed class ConnectionTests
{
    [Theory]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", false, true)]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nmore", false, true)]
    [InlineData("PRI * HTTP/2.0", false, null)]
    [InlineData("PRI * HTTP/2.0", true, false)]
    [InlineData("", false, null)]
    [InlineData("", true, false)]
    [InlineData("GET / HTTP/1.1", false, false)]
    [InlineData("P", false, null)]
    [InlineData("PU", false, false)]
    public void The_preface_of_http2_is_told_from_everything_else(string bytes, bool isCompleted, bool? expected)
    {
        var buffer = new ReadOnlySequence<byte>(Encoding.ASCII.GetBytes(bytes));
        Assert.Equal(expected, PrefaceDetection.Judge(buffer, isCompleted));
    }

    /// <summary>The gateway compares the host with a page's origin: a valid host must arrive as it was sent.</summary>
    [Theory]
    [InlineData("console.example:2379", true)]
    [InlineData("[fe80::1]:2379", true)]
    [InlineData("[]:1", false)]
    [InlineData("a,b", false)]
    public void A_valid_host_is_kept_and_any_other_becomes_a_name_without_an_address(string host, bool isKept)
    {
        var decoded = AuthorityDecoding.Select("Host")!.GetString(Encoding.UTF8.GetBytes(host));
        Assert.Equal(isKept ? host : AuthorityDecoding.Unknown, decoded);
    }
}
