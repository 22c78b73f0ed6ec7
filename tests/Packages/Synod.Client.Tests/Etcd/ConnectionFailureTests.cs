using System.Net.Sockets;
using System.Security.Authentication;
using Synod.Client.Etcd;

namespace Synod.Client.Tests.Etcd;

/// <summary>The messages about failed connections.</summary>
public sealed class ConnectionFailureTests
{
    [Theory]
    [InlineData(false, false, "it was closed; if the server uses TLS, begin its address with https://")]
    [InlineData(true, true, "it was closed; if the server refused the client's certificate, its log says why")]
    [InlineData(true, false, "it was closed; the server may require a client certificate (--cert, CertificateFile)")]
    public void A_closed_connection_points_to_the_certificate_only_with_TLS(bool tls, bool certificate, string text)
    {
        var cause = new HttpRequestException("failed", new ObjectDisposedException("SslStream"));
        Assert.Equal(text, ConnectionFailure.Describe(cause, tls, certificate));
    }

    [Theory]
    [InlineData("errors in the certificate chain: PartialChain", "--cacert")]
    [InlineData("RemoteCertificateNameMismatch", "use an address")]
    public void An_untrusted_server_is_reported_with_a_remedy(string reason, string remedy)
    {
        var text = ConnectionFailure.Describe(new AuthenticationException(reason), usesTls: true, hasCertificate: true);
        Assert.StartsWith(reason, text, StringComparison.Ordinal);
        Assert.Contains(remedy, text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_closed_port_does_not_point_to_certificates()
    {
        var cause = new SocketException((int)SocketError.ConnectionRefused);
        Assert.Equal(cause.Message, ConnectionFailure.Describe(cause, usesTls: true, hasCertificate: false));
    }
}
