using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

/// <summary>The file of trusted authorities has an intermediate authority without its root.</summary>
public sealed class IntermediateAuthorityTests : IAsyncLifetime
{
    private const string Untrusted = "not from a trusted authority";

    private readonly Certificates _certificates = new();
    private readonly PeerWorld _world = new();
    private readonly X509Certificate2 _root = Issue("root", null, Authority);
    private readonly X509Certificate2 _trusted;

    public IntermediateAuthorityTests() => _trusted = Issue("trusted", _root, Authority);

    private static X509Extension Authority => X509BasicConstraintsExtension.CreateForCertificateAuthority();

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Its_certificates_are_accepted(int authoritiesShown)
    {
        Start([Issue("n1", _trusted), .. new[] { _trusted, _root }.Take(authoritiesShown)]);
        _world.Until("all lanes are up", _world[1].IsUpToAll);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("sibling", Untrusted)]
    [InlineData("namesake", Untrusted)]
    [InlineData("forged", Untrusted)]
    [InlineData("signed by a member", Untrusted)]
    [InlineData("expired", "has expired")]
    [InlineData("only for servers", "lacks the extended key usage")]
    public void Other_certificates_are_refused(string kind, string reason)
    {
        var (sibling, namesake) = (Issue("sibling", _root, Authority), Issue("trusted", _root, Authority));
        var member = Issue("n3", _trusted);
        Start(kind switch
        {
            "sibling" => [Issue("n1", sibling), sibling, _trusted, _root],
            "namesake" => [Issue("n1", namesake), namesake],
            "forged" => [Issue("n1", namesake)],
            "signed by a member" => [Issue("n1", member), member, _trusted],
            "expired" => [Issue("n1", _trusted, daysLeft: -1)],
            _ => [Issue("n1", _trusted, new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], false))],
        });
        _world.Until(reason, () => _certificates.Log.CountOf(reason) > 0);
        Assert.False(_world[2].IsUpToAll());
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _world.DisposeAsync();
        _certificates.Dispose();
        _trusted.Dispose();
        _root.Dispose();
    }

    private static X509Certificate2 Issue(
        string name, X509Certificate2? issuer, X509Extension? extension = null, int daysLeft = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        hosts.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(hosts.Build());
        request.CertificateExtensions.Add(extension ?? X509BasicConstraintsExtension.CreateForEndEntity());
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName, signer, now.AddDays(-2), now.AddDays(daysLeft), [1]);
        return certificate.CopyWithPrivateKey(key);
    }

    private void Start(X509Certificate2[] ofCaller)
    {
        File.WriteAllText(_certificates.Authority.AuthorityFile, _trusted.ExportCertificatePem());
        Write("n1", ofCaller);
        Write("n2", [Issue("n2", _trusted)]);
        _world.Start(2, 2, _certificates.Secure);
        _world.Start(1, 2, _certificates.Secure);
    }

    private void Write(string name, X509Certificate2[] chain)
    {
        var files = _certificates.Authority.SettingsOf(name);
        File.WriteAllLines(files.CertificateFile, chain.Select(static link => link.ExportCertificatePem()));
        File.WriteAllText(files.KeyFile, chain[0].GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }
}
