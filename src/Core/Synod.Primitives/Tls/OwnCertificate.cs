using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Primitives.Tls;

/// <summary>Joins a certificate and its private key.</summary>
internal static class OwnCertificate
{
    private const string Ed25519 = "1.3.101.112";
    private const string Ed448 = "1.3.101.113";

    /// <exception cref="CryptographicException">The key is unusable, or belongs to another certificate.</exception>
    public static SslStreamCertificateContext ContextOf(X509Certificate2Collection chain, string keyPem)
    {
        if (chain[0].PublicKey.Oid.Value is Ed25519 or Ed448)
        {
            throw new CryptographicException(
                "It is an Ed25519 or Ed448 key, with which .NET cannot sign. Issue a certificate with an ECDSA or RSA "
                + "key; the authority can stay.");
        }
        var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), keyPem);
        // TLS on Windows cannot use a key that exists only in memory.
        own = OperatingSystem.IsWindows()
            ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null)
            : own;
        return SslStreamCertificateContext.Create(own, [.. chain.Skip(1)], offline: true);
    }
}
