using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>The runtime keeps one context of OpenSSL for all ports of a process that have one certificate.</summary>
[Trait("Category", "Slow")]
public sealed class SharedContextTests : IDisposable
{
    private readonly Certificates _certificates = new();

    private TlsSettings Mutual => _certificates.Authority.SettingsOf("n1");

    private TlsSettings Open => Mutual with { AuthorityFile = null, RevocationFile = null };

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_session_of_an_open_port_does_not_pass_a_port_with_an_authority(SslProtocols version)
    {
        using var open = EndpointOf(Open);
        using var mutual = EndpointOf(Mutual);
        Assert.NotNull(await CallAsync(open, version));
        Assert.NotNull(await CallAsync(open, version));

        Assert.Null(await CallAsync(mutual, version));
    }

    [Fact]
    public async Task Each_port_keeps_its_versions_and_protocols()
    {
        using var open = EndpointOf(Open);
        using var strict = EndpointOf(Open with { Versions = SslProtocols.Tls13 });

        Assert.Equal("", (await CallAsync(open, SslProtocols.Tls12))?.Protocol);
        Assert.Equal("h2", (await CallAsync(open, SslProtocols.Tls12, SslApplicationProtocol.Http2))?.Protocol);
        Assert.Equal("http/1.1", (await CallAsync(open, SslProtocols.Tls12, SslApplicationProtocol.Http11))?.Protocol);
        Assert.Null(await CallAsync(strict, SslProtocols.Tls12));
    }

    [Fact]
    public async Task An_intermediate_that_is_added_to_the_file_is_shown()
    {
        using var root = Issue("root", null);
        using var middle = Issue("middle", root);
        using var own = Issue("own", middle);
        File.WriteAllText(Open.KeyFile, own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllLines(Open.CertificateFile, [own.ExportCertificatePem()]);
        using var before = EndpointOf(Open);
        Assert.Equal(1, (await CallAsync(before, SslProtocols.Tls13))?.Links);

        File.WriteAllLines(Open.CertificateFile, [own.ExportCertificatePem(), middle.ExportCertificatePem()]);
        using var after = EndpointOf(Open);

        Assert.Equal(2, (await CallAsync(after, SslProtocols.Tls13, resumes: false))?.Links);
    }

    public void Dispose() => _certificates.Dispose();

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(name != "own", false, 0, true));
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName, signer, now.AddDays(-2), now.AddDays(1), [1]);
        return certificate.CopyWithPrivateKey(key);
    }

    /// <returns>Null if the server refuses the client.</returns>
    private static async Task<(string Protocol, int Links)?> CallAsync(
        TlsEndpoint server, SslProtocols version, SslApplicationProtocol? protocol = null, bool resumes = true)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, limit.Token);
        using var accepted = await listener.AcceptTcpClientAsync(limit.Token);
        await using var stream = new SslStream(client.GetStream());
        var links = 0;
        var calling = stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                EnabledSslProtocols = version,
                AllowTlsResume = resumes,
                ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
                RemoteCertificateValidationCallback = (_, _, chain, _) => (links = chain!.ChainElements.Count) > 0,
            },
            limit.Token);
        using var connection = await server.AcceptClientAsync(
            accepted.GetStream(), null, protocol is { } only ? [only] : null, static () => { }, limit.Token);
        if (connection is null)
        {
            await calling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }
        await calling;
        await connection.Stream.WriteAsync(new byte[1], limit.Token);
        await stream.ReadExactlyAsync(new byte[1], limit.Token);
        await stream.ShutdownAsync();
        return (stream.NegotiatedApplicationProtocol.ToString(), links);
    }

    private TlsEndpoint EndpointOf(TlsSettings settings) => new(settings, TimeProvider.System, _certificates.Log);
}
