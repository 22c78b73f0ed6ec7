using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Transport.Tls;

/// <summary>
/// Trusts every authority in a file, as etcd does. .NET alone trusts only roots, and a root would also admit the
/// certificates of all its other intermediate authorities. The client compiles this file too.
/// </summary>
internal static class TrustedAuthorities
{
    private const X509ChainStatusFlags NoTrustedRoot =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>The errors of a handshake that remain if a chain may end at any of the authorities.</summary>
    public static SslPolicyErrors RemainingErrors(
        X509Certificate2Collection authorities, X509Chain? chain, SslPolicyErrors errors) =>
        chain is not null
        && chain.ChainStatus.All(static status => (status.Status & ~NoTrustedRoot) == 0)
        // Equals compares only the issuer and the serial number, which a stranger can copy.
        && chain.ChainElements.Any(link => authorities.Any(
            authority => authority.RawDataMemory.Span.SequenceEqual(link.Certificate.RawDataMemory.Span)))
            ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors
            : errors;
}
