using System.Net.Sockets;
using System.Security.Authentication;
using Synod.Client.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>The messages about failed connections.</summary>
public sealed class ConnectionFailureTests
{
    /// <summary>What the runtime throws when a port with TLS closes a plain connection.</summary>
    private static readonly Exception[] s_closings =
    [
        new HttpRequestException("The server did not complete the handshake."),
        new HttpRequestException(HttpRequestError.ResponseEnded),
        new HttpRequestException("failed", new HttpIOException(HttpRequestError.InvalidResponse)),
        new HttpRequestException("failed", new ObjectDisposedException("NetworkStream")),
        new HttpRequestException("failed", new IOException("", new SocketException((int)SocketError.Shutdown))),
    ];

    [Fact]
    public void A_plain_connection_points_to_TLS_until_the_endpoint_has_answered() => Assert.All(s_closings, cause =>
    {
        Assert.Matches("https://", ConnectionFailure.DescribePlain(cause, hasAnswered: false));
        Assert.DoesNotMatch("TLS", ConnectionFailure.DescribePlain(cause, hasAnswered: true));
    });

    [Theory]
    [InlineData(true, "it was closed; if the server refused the client's certificate, its log says why")]
    [InlineData(false, "it was closed; the server may require a client certificate (--cert, CertificateFile)")]
    public void A_closed_connection_with_TLS_points_to_the_certificate(bool certificate, string text)
    {
        var cause = new HttpRequestException("failed", new ObjectDisposedException("SslStream"));
        Assert.Equal(text, ConnectionFailure.DescribeSecure(cause, certificate));
    }

    [Theory]
    [InlineData("errors in the certificate chain: PartialChain", "--cacert")]
    [InlineData("RemoteCertificateNameMismatch", "use an address")]
    public void An_untrusted_server_is_reported_with_a_remedy(string reason, string remedy)
    {
        var text = ConnectionFailure.DescribeSecure(new AuthenticationException(reason), hasCertificate: true);
        Assert.StartsWith(reason, text, StringComparison.Ordinal);
        Assert.Contains(remedy, text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_closed_port_does_not_point_to_certificates()
    {
        var refusal = new SocketException((int)SocketError.ConnectionRefused);
        var cause = new HttpRequestException(HttpRequestError.ConnectionError, "failed", refusal);
        Assert.Equal(refusal.Message, ConnectionFailure.DescribeSecure(cause, hasCertificate: false));
        Assert.Equal(refusal.Message, ConnectionFailure.DescribePlain(cause, hasAnswered: false));
    }
}
