using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>Which new certificate files replace those in use, and when the files in use end.</summary>
public sealed class RenewalTests : IDisposable
{
    private const string Server = CertificateRules.ServerUsage;
    private const string Client = CertificateRules.ClientUsage;

    private static readonly DateTimeOffset Now =
        DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-certs");
    private readonly CollectedLog _log = new(static () => { });
    private readonly X509Certificate2 _root = Authority("root", null);
    private TlsSettings _settings;

    public RenewalTests()
    {
        _settings = new()
        {
            CertificateFile = PathOf("own.crt"),
            KeyFile = PathOf("own.key"),
            AuthorityFile = PathOf("ca"),
        };
        Trust(_root);
        Write("own", Leaf(_root));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true, "only for servers", "lacks the extended key usage clientAuth")]
    [InlineData(true, "only for clients", "lacks the extended key usage serverAuth")]
    [InlineData(false, "only for clients", "lacks the extended key usage serverAuth")]
    [InlineData(true, "other host", "does not name the host n1.example")]
    [InlineData(false, "other host", "does not name the host n1.example")]
    [InlineData(true, "other authority", "is not from an authority in")]
    [InlineData(false, "other authority", "is not from an authority in")]
    [InlineData(true, "without its intermediate", "lacks an intermediate one")]
    [InlineData(true, "expired intermediate", "outside its dates")]
    [InlineData(false, "expired intermediate", "outside its dates")]
    [InlineData(true, "other name", "none of the allowed common names")]
    [InlineData(true, "revoked", "on the list of revoked certificates")]
    public void A_certificate_that_the_other_end_would_refuse_does_not_replace_the_one_in_use(
        bool isForMembers, string kind, string reason)
    {
        var revoked = Leaf(_root);
        Revoke(revoked);
        _settings = _settings with { AllowedCommonNames = ["n1"] };
        var certificates = Load(isForMembers);
        var (inUse, expired) = (certificates.Current.Inbound, Authority("expired", _root, days: -1));
        Write("own", kind switch
        {
            "only for servers" => [Leaf(_root, usages: [Server])],
            "only for clients" => [Leaf(_root, usages: [Client])],
            "other host" => [Leaf(_root, host: "n2.example")],
            "other authority" => [Leaf(Authority("other", null))],
            "without its intermediate" => [Leaf(Authority("intermediate", _root))],
            "expired intermediate" => [Leaf(expired), expired],
            "other name" => [Leaf(_root, name: "n9")],
            _ => [revoked],
        });

        certificates.Reload(Now);
        certificates.Reload(Now);

        Assert.Same(inUse, certificates.Current.Inbound);
        Assert.Contains(reason, certificates.RefusedChange, StringComparison.Ordinal);
        Assert.Equal(1, _log.CountOf("The previous TLS files stay in use"));
        Write("own", Leaf(_root));
        AssertTaken(certificates);
    }

    [Fact]
    public void A_port_for_clients_takes_a_certificate_that_is_only_for_servers()
    {
        var certificates = Load(isForMembers: false);
        Write("own", Leaf(_root, usages: [Server]));
        AssertTaken(certificates);
    }

    [Fact]
    public void A_flaw_that_the_certificate_in_use_has_too_does_not_count()
    {
        var other = Authority("other", null);
        Write("own", Leaf(other, host: "proxy.example"));
        var certificates = Load(isForMembers: false);
        Write("own", Leaf(other, host: "proxy.example"));
        AssertTaken(certificates);
    }

    [Theory]
    [InlineData(true, "outside its dates")]
    [InlineData(false, "lacks its intermediate authority")]
    public void A_chain_whose_root_only_the_clients_have_must_stay_sound(bool sendsExpired, string reason)
    {
        var other = Authority("other", null);
        var (intermediate, expired) = (Authority("intermediate", other), Authority("expired", other, days: -1));
        Write("own", Leaf(intermediate), intermediate);
        var certificates = Load(isForMembers: false);
        Write("own", sendsExpired ? [Leaf(expired), expired] : [Leaf(intermediate)]);

        certificates.Reload(Now);

        Assert.Contains(reason, certificates.RefusedChange, StringComparison.Ordinal);
        Write("own", Leaf(intermediate), intermediate);
        AssertTaken(certificates);
    }

    [Fact]
    public void A_certificate_that_arrives_before_its_authority_is_taken_with_it()
    {
        var (certificates, next) = (Load(isForMembers: true), Authority("next", null));
        Write("own", Leaf(next));
        certificates.Reload(Now);
        Assert.NotNull(certificates.RefusedChange);
        Trust(_root, next);
        AssertTaken(certificates);
    }

    [Fact]
    public void A_separate_certificate_for_outgoing_connections_is_checked_for_that_use()
    {
        _settings = _settings with { OutboundCertificateFile = PathOf("out.crt"), OutboundKeyFile = PathOf("out.key") };
        Write("out", Leaf(_root, days: 5));
        var certificates = Load(isForMembers: true);
        Assert.Equal(Now.AddDays(5), CertificateReview.EndOf(certificates.FirstToEnd));
        Write("own", Leaf(_root, usages: [Server]));
        AssertTaken(certificates);
        Write("out", Leaf(_root, usages: [Server]));
        certificates.Reload(Now);
        Assert.StartsWith(PathOf("out.crt"), certificates.RefusedChange, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("System", "Linux")]
    public void A_key_that_fits_no_cipher_suite_does_not_replace_the_one_in_use()
    {
#pragma warning disable CA1416, CA5398 // Only this version ties the suite to the kind of key.
        _settings = _settings with
        {
            Versions = SslProtocols.Tls12,
            CipherSuites = new CipherSuitesPolicy([TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]),
        };
#pragma warning restore CA1416, CA5398
        var certificates = Load(isForMembers: true);
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using var certificate = Sign(AsLeaf(request, "n1.example", [Server, Client]), _root, days: 10);
        File.WriteAllText(PathOf("own.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf("own.key"), key.ExportPkcs8PrivateKeyPem());
        certificates.Reload(Now);
        Assert.Contains("fails in a handshake", certificates.RefusedChange, StringComparison.Ordinal);
    }

    [Fact]
    public void A_start_with_a_certificate_that_members_refuse_names_the_reason()
    {
        Write("own", Leaf(_root, usages: [Server]));
        using var endpoint = new TlsEndpoint(_settings, TimeProvider.System, _log, isForMembers: true);
        Assert.Contains("clientAuth", endpoint.Review(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("root", 3, 50, 50)]
    [InlineData("intermediate", 50, 3, 50)]
    [InlineData("n1", 50, 50, 3)]
    public void The_expiry_is_the_first_end_in_the_chain(string first, int ofRoot, int ofIntermediate, int ofLeaf)
    {
        var root = Authority("root", null, ofRoot);
        var intermediate = Authority("intermediate", root, ofIntermediate);
        Trust(root, Authority("unused and nearly over", null, days: 1), Authority("next", null));
        Write("own", Leaf(intermediate, days: ofLeaf), intermediate);
        using var endpoint = new TlsEndpoint(_settings, TimeProvider.System, _log);
        Assert.Equal((Now.AddDays(3), $"CN={first}"), (endpoint.Expiry, endpoint.FirstToEnd));
    }

    [Fact]
    public void The_authority_of_the_clients_counts_and_a_new_file_of_authorities_moves_the_expiry()
    {
        Trust(Authority("clients", null, days: 3));
        var certificates = Load(isForMembers: false);
        Assert.Equal("CN=clients", certificates.FirstToEnd.Subject);
        Trust(Authority("clients", null));
        certificates.Reload(Now);
        Assert.Equal("CN=n1", certificates.FirstToEnd.Subject);
    }

    public void Dispose()
    {
        _root.Dispose();
        _directory.Delete(recursive: true);
    }

    private static X509Certificate2 Authority(string name, X509Certificate2? issuer, int days = 100) =>
        Issue(name, issuer, days, static request =>
            request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority()));

    private static X509Certificate2 Leaf(
        X509Certificate2 issuer, string name = "n1", string host = "n1.example", string[]? usages = null,
        int days = 10) =>
        Issue(name, issuer, days, request => AsLeaf(request, host, usages ?? [Server, Client]));

    private static CertificateRequest AsLeaf(CertificateRequest request, string host, string[] usages)
    {
        var (hosts, oids) = (new SubjectAlternativeNameBuilder(), new OidCollection());
        hosts.AddDnsName(host);
        Array.ForEach(usages, usage => oids.Add(new Oid(usage)));
        request.CertificateExtensions.Add(hosts.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(oids, critical: false));
        return request;
    }

    private static X509Certificate2 Issue(
        string name, X509Certificate2? issuer, int days, Action<CertificateRequest> add)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        add(request);
        if (issuer is null)
        {
            return request.CreateSelfSigned(Now.AddDays(-2), Now.AddDays(days));
        }
        using var certificate = Sign(request, issuer, days);
        return certificate.CopyWithPrivateKey(key);
    }

    /// <summary>Unlike the simple overload, this one lets a certificate outlast its issuer.</summary>
    private static X509Certificate2 Sign(CertificateRequest request, X509Certificate2 issuer, int days) =>
        request.Create(
            issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!), Now.AddDays(-2),
            Now.AddDays(days), [1, .. RandomNumberGenerator.GetBytes(8)]);

    private static void AssertTaken(TlsCertificates certificates)
    {
        var before = certificates.Current.Inbound;
        certificates.Reload(Now);
        Assert.Null(certificates.RefusedChange);
        Assert.NotSame(before, certificates.Current.Inbound);
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private TlsCertificates Load(bool isForMembers) => new(
        _settings, new CertificateReview(_settings, isForMembers) { Hosts = static () => ["n1.example"] }, Now, _log);

    private void Trust(params X509Certificate2[] authorities) =>
        File.WriteAllLines(PathOf("ca"), authorities.Select(static each => each.ExportCertificatePem()));

    private void Revoke(X509Certificate2 certificate)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(certificate);
        File.WriteAllBytes(PathOf("crl"), list.Build(_root, 1, Now.AddDays(1), HashAlgorithmName.SHA256));
        _settings = _settings with { RevocationFile = PathOf("crl") };
    }

    private void Write(string name, params X509Certificate2[] chain)
    {
        File.WriteAllLines(PathOf(name + ".crt"), chain.Select(static link => link.ExportCertificatePem()));
        File.WriteAllText(PathOf(name + ".key"), chain[0].GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }
}
