using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Primitives.Tls;

/// <summary>
/// Trusts every authority in a file, as etcd does. .NET alone trusts only roots, and a root would also admit the
/// certificates of all its other intermediate authorities.
/// </summary>
internal static class TrustedAuthorities
{
    private const X509ChainStatusFlags NoTrustedRoot =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>
    /// The errors of a handshake that remain if a chain may end at any of the authorities. It can build the chain
    /// again, so read the chain's links afterwards.
    /// </summary>
    public static SslPolicyErrors RemainingErrors(
        X509Certificate2Collection authorities, X509Chain? chain, SslPolicyErrors errors)
    {
        if (chain is null)
        {
            return errors;
        }
        TryNamesakes(authorities, chain);
        return IsSignedBy(authorities, chain)
            && chain.ChainStatus.All(static each => (each.Status & ~NoTrustedRoot) == 0)
            ? errors & ~SslPolicyErrors.RemoteCertificateChainErrors
            : errors;
    }

    /// <summary>Without key identifiers, OpenSSL tries only the first authority of a name. Go tries each one.</summary>
    private static void TryNamesakes(X509Certificate2Collection authorities, X509Chain chain)
    {
        if (chain.ChainElements.Count == 0 || IsSignedBy(authorities, chain))
        {
            return;
        }
        var certificate = chain.ChainElements[0].Certificate;
        var policy = chain.ChainPolicy;
        var issuers = chain.ChainElements.Select(static link => link.Certificate.Issuer).ToList();
        var namesakes = authorities.Where(each => issuers.Contains(each.Subject)).GroupBy(static each => each.Subject)
            .Where(static same => same.Count() > 1).SelectMany(static same => same);
        foreach (var candidate in namesakes)
        {
            chain.ChainPolicy = policy.Clone();
            chain.ChainPolicy.CustomTrustStore.Clear();
            chain.ChainPolicy.CustomTrustStore.Add(candidate);
            chain.ChainPolicy.CustomTrustStore.AddRange(
                authorities.Where(each => each.Subject != candidate.Subject).ToArray());
            chain.Build(certificate);
            if (IsSignedBy(authorities, chain))
            {
                return;
            }
        }
    }

    private static bool IsSignedBy(X509Certificate2Collection authorities, X509Chain chain) =>
        !chain.ChainStatus.Any(static each => each.Status.HasFlag(X509ChainStatusFlags.NotSignatureValid))
        // Equals compares only the issuer and the serial number, which a stranger can copy.
        && chain.ChainElements.Any(link => authorities.Any(
            authority => authority.RawDataMemory.Span.SequenceEqual(link.Certificate.RawDataMemory.Span)));
}
