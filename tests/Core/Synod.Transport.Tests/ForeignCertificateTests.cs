using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Synod.Primitives.Tls;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>Certificates that other tools create, and that Go accepts.</summary>
public sealed class ForeignCertificateTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    /// <summary>The parts are in their encoded order, as OpenSSL writes a subject.</summary>
    [Theory]
    [InlineData("CN=Users/CN=alice+UID=7", UniversalTagNumber.UTF8String, "alice")]
    [InlineData("CN=Users/UID=7+CN=alice", UniversalTagNumber.UTF8String, "alice")]
    [InlineData("CN=Users/CN=alice/UID=7", UniversalTagNumber.BMPString, "alice")]
    [InlineData("CN=bob+CN=alice", UniversalTagNumber.UniversalString, "alice")]
    [InlineData("UID=7, CN=root", UniversalTagNumber.UTF8String, null)]
    [InlineData("CN=root\0.example", UniversalTagNumber.UTF8String, "root\0.example")]
    [InlineData("CN=*.a_b", UniversalTagNumber.PrintableString, "*.a_b")]
    [InlineData("CN=zoë", UniversalTagNumber.T61String, "zoë")]
    [InlineData("CN=root/CN=", UniversalTagNumber.UTF8String, null)]
    [InlineData("CN=root/CN=zoë", UniversalTagNumber.IA5String, null)]
    public void The_last_common_name_is_the_user(string subject, UniversalTagNumber type, string? expected)
    {
        var encoding = type switch
        {
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
            UniversalTagNumber.UniversalString => new UTF32Encoding(bigEndian: true, byteOrderMark: false),
            _ => Encoding.UTF8,
        };
        var writer = new AsnWriter(AsnEncodingRules.BER); // It keeps the order within a set.
        using (writer.PushSequence())
        {
            foreach (var part in subject.Split('/'))
            {
                using var set = writer.PushSetOf();
                foreach (var pair in part.Split('+').Select(static attribute => attribute.Split('=', 2)))
                {
                    using var attribute = writer.PushSequence();
                    var value = encoding.GetBytes(pair[1]);
                    writer.WriteObjectIdentifier(pair[0] == "CN" ? "2.5.4.3" : "0.9.2342.19200300.100.1.1");
                    writer.WriteEncodedValue([(byte)type, (byte)value.Length, .. value]);
                }
            }
        }
        Assert.Equal(expected, SubjectNames.CommonNameOf(new X500DistinguishedName(writer.Encode())));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Each_trusted_authority_of_one_name_is_tried(int issuer, bool isTrusted)
    {
        X509Certificate2[] namesakes = [Authority(), Authority(), Authority()];
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = Sign(new PublicKey(key), namesakes[issuer]);
        var files = new TlsFiles(null!, null!, [.. namesakes[..2]], new RevocationList(null));
        using var chain = new X509Chain { ChainPolicy = files.PolicyFor(CertificateRules.ClientUsage) };
        var errors = chain.Build(certificate) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;

        errors = TrustedAuthorities.RemainingErrors(files.Authorities, chain, errors);

        Assert.Equal(isTrusted, errors == SslPolicyErrors.None);
        Assert.Equal(isTrusted, chain.ChainElements[^1].Certificate.Thumbprint == namesakes[issuer].Thumbprint);
    }

    [Fact]
    public void An_own_key_of_Ed25519_is_refused_with_the_remedy()
    {
        using var certificate = Sign(new PublicKey(new Oid("1.3.101.112"), null, new(new byte[32])), Authority());
        var refusal = Assert.Throws<CryptographicException>(() => OwnCertificate.ContextOf([certificate], ""));
        Assert.Contains("ECDSA or RSA", refusal.Message, StringComparison.Ordinal);
    }

    private static X509Certificate2 Authority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=etcd-ca", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(Now.AddDays(-2), Now.AddDays(2));
    }

    private static X509Certificate2 Sign(PublicKey key, X509Certificate2 issuer) =>
        new CertificateRequest(new X500DistinguishedName("CN=alice"), key, HashAlgorithmName.SHA256).Create(
            issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!), Now.AddDays(-1),
            Now.AddDays(1), [1]);
}
