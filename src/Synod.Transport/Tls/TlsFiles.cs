using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Transport.Tls;

/// <summary>The content of the files of <see cref="TlsSettings"/> at one time.</summary>
internal sealed record TlsFiles(
    SslStreamCertificateContext Inbound, SslStreamCertificateContext Outbound, X509Certificate2Collection Authorities,
    RevocationList Revoked)
{
    /// <summary>An authority that is renewed with the same key keeps its open connections.</summary>
    public HashSet<string> AuthorityKeys { get; } =
        [.. Authorities.Select(static authority => authority.GetPublicKeyString())];
}

/// <summary>A file for TLS is missing or malformed. The message is one line for the operator.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TlsFileException : Exception
{
    internal TlsFileException(string message, Exception cause)
        : base(message, cause)
    {
    }
}
