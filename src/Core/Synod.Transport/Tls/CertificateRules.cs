using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Transport.Tls;

/// <summary>Decides whether the certificate of the other end is accepted. Each rule returns null or the reason.</summary>
internal static class CertificateRules
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    private const string CommonNameAttribute = "2.5.4.3";

    /// <summary>The common name. Unlike <c>GetNameInfo</c>, it never returns another part of the subject.</summary>
    public static string? CommonNameOf(X509Certificate2 certificate) => certificate.SubjectName
        .EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(
            static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameAttribute)
        ?.GetSingleElementValue();

    public static string? CheckChain(X509Chain chain, SslPolicyErrors errors) => errors switch
    {
        SslPolicyErrors.None => null,
        SslPolicyErrors.RemoteCertificateNameMismatch => "does not name the host in the member's peer URL",
        _ when Has(chain, X509ChainStatusFlags.NotTimeValid) => "has expired or is not valid yet",
        _ when Has(chain, X509ChainStatusFlags.NotValidForUsage) => "lacks the extended key usage for this purpose",
        _ => "is not from a trusted authority",
    };

    public static string? CheckClient(X509Certificate2 certificate, TlsSettings settings)
    {
        if (settings.AllowedCommonNames.Count > 0 && !settings.AllowedCommonNames.Contains(CommonNameOf(certificate)))
        {
            return "has none of the allowed common names";
        }
        return settings.AllowedHosts.Count == 0
            || settings.AllowedHosts.Any(host => certificate.MatchesHostname(host, allowCommonName: false))
            ? null
            : "has none of the allowed host names";
    }

    /// <summary>
    /// Clients and members often share an authority. Without this rule every client could vote. Settings that name the
    /// allowed certificates replace the rule.
    /// </summary>
    public static string? CheckMember(X509Certificate2 certificate, TlsSettings settings)
    {
        if (settings.AllowedCommonNames.Count + settings.AllowedHosts.Count > 0)
        {
            return CheckClient(certificate, settings);
        }
        return certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(static extension => extension.EnhancedKeyUsages[ServerUsage] is not null)
            && certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Any()
            ? null
            : "is for a client; if it belongs to a member, name it in --peer-cert-allowed-cn";
    }

    private static bool Has(X509Chain chain, X509ChainStatusFlags flag) =>
        chain.ChainStatus.Any(status => status.Status.HasFlag(flag));
}
