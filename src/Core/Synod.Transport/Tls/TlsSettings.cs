using System.Net.Security;
using System.Security.Authentication;

namespace Synod.Transport.Tls;

/// <summary>The PEM files and the rules of TLS on the ports for clients, or on the links between members.</summary>
internal sealed record TlsSettings
{
    /// <summary>This node's certificate, followed by the certificates of intermediate authorities.</summary>
    public required string CertificateFile { get; init; }

    /// <summary>The private key of the certificate.</summary>
    public required string KeyFile { get; init; }

    /// <summary>Another certificate for connections that this node opens; null to use the same one.</summary>
    public string? OutboundCertificateFile { get; init; }

    /// <summary>The private key of <see cref="OutboundCertificateFile"/>.</summary>
    public string? OutboundKeyFile { get; init; }

    /// <summary>
    /// The trusted authorities. The other end must have a certificate from one of them. Null asks for no certificate.
    /// </summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The lists of revoked certificates, as PEM or DER; null for none.</summary>
    public string? RevocationFile { get; init; }

    /// <summary>If not empty, the certificate of an incoming connection must have one of these common names.</summary>
    public IReadOnlyList<string> AllowedCommonNames { get; init; } = [];

    /// <summary>If not empty, the certificate of an incoming connection must be valid for one of these hosts.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>Whether the common name of a client's certificate is the name of its user.</summary>
    public bool NamesUsers { get; init; }

    /// <summary>The allowed versions of TLS.</summary>
#pragma warning disable CA5398 // The default of the operating system can include versions before 1.2.
    public SslProtocols Versions { get; init; } = SslProtocols.Tls12 | SslProtocols.Tls13;
#pragma warning restore CA5398

    /// <summary>The allowed cipher suites; null for those of the operating system.</summary>
    public CipherSuitesPolicy? CipherSuites { get; init; }

    /// <summary>
    /// The names that a certificate can have instead of a member's host, if members change their addresses. Null if a
    /// member that this node calls must have a certificate for that very address.
    /// </summary>
    internal IReadOnlyList<string>? ClusterNames { get; init; }

    /// <summary>Whether the settings list the allowed certificates.</summary>
    internal bool NamesAllowed => AllowedCommonNames.Count + AllowedHosts.Count > 0;

    /// <summary>The contents of the files, if they follow from a secret and are on no disk; otherwise null.</summary>
    internal IReadOnlyDictionary<string, byte[]>? FilesOfSecret { get; init; }
}
