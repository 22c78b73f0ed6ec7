using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>The runtime's client offers the session of its last connection to the same host.</summary>
[Trait("Category", "Slow")]
public sealed class TlsResumptionTests : IDisposable
{
    private readonly Certificates _certificates = new();
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));
    private readonly string _host = $"host-{Guid.NewGuid():N}";

    [Theory]
    [InlineData(SslProtocols.None)]
    [InlineData(SslProtocols.Tls12)]
    public async Task A_session_of_an_open_port_does_not_enter_a_port_that_asks_for_certificates(SslProtocols versions)
    {
        _certificates.Issue("n1", [_host]);
        var settings = _certificates.Authority.SettingsOf("n1");
        using var mutual = new TlsEndpoint(settings, TimeProvider.System, _certificates.Log);
        using var open = mutual.WithoutAuthority();

        Assert.True(await IsAcceptedAsync(open, versions));
        Assert.True(await IsAcceptedAsync(open, versions));
        Assert.False(await IsAcceptedAsync(mutual, versions));
        Assert.Equal(1, mutual.Refusals);
    }

    public void Dispose()
    {
        _deadline.Dispose();
        _certificates.Dispose();
    }

    private async Task<bool> IsAcceptedAsync(TlsEndpoint endpoint, SslProtocols versions)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, _deadline.Token);
        using var server = await listener.AcceptTcpClientAsync(_deadline.Token);
        var calling = CallAsync(client.GetStream(), versions);
        using var accepted =
            await endpoint.AcceptClientAsync(server.GetStream(), null, null, server.Close, _deadline.Token);
        if (accepted is null)
        {
            await Assert.ThrowsAnyAsync<SystemException>(() => calling);
            return false;
        }
        await accepted.Stream.WriteAsync(new byte[1], _deadline.Token);
        await calling;
        return true;
    }

    /// <summary>It reads a byte, because the tickets of TLS 1.3 follow the handshake.</summary>
    private async Task CallAsync(Stream transport, SslProtocols versions)
    {
        using var authority = X509CertificateLoader.LoadCertificateFromFile(_certificates.Authority.AuthorityFile);
        await using var stream = new SslStream(transport);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = _host,
            EnabledSslProtocols = versions,
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { authority },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        await stream.AuthenticateAsClientAsync(options, _deadline.Token);
        await stream.ReadExactlyAsync(new byte[1], _deadline.Token);
    }
}
