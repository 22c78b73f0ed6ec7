using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Transport.Tls;

/// <summary>The content of the files of <see cref="TlsSettings"/> at one time.</summary>
internal sealed record TlsFiles(
    TlsIdentity Inbound, TlsIdentity Outbound, X509Certificate2Collection Authorities, RevocationList Revoked)
{
    /// <summary>An authority that is renewed with the same key keeps its open connections.</summary>
    public HashSet<string> AuthorityKeys { get; } =
        [.. Authorities.Select(static authority => authority.GetPublicKeyString())];

    /// <summary>How the certificate of the other end is checked.</summary>
    /// <param name="usage">The extended key usage that it needs.</param>
    public X509ChainPolicy PolicyFor(string usage)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            // Otherwise a stranger's certificate could make this node download from any address.
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            ApplicationPolicy = { new Oid(usage) },
        };
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
    }
}

/// <summary>A certificate of this node.</summary>
/// <param name="File">Its file.</param>
/// <param name="Chain">The certificates in that file, its own first.</param>
/// <param name="Context">The same with the private key, for handshakes.</param>
internal sealed record TlsIdentity(string File, X509Certificate2Collection Chain, SslStreamCertificateContext Context);

/// <summary>A file for TLS is missing or malformed. The message is one line for the operator.</summary>
internal sealed class TlsFileException : Exception
{
    internal TlsFileException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
