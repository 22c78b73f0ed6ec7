using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Transport.Tls;

/// <summary>
/// The number under which a cluster stores a revoked certificate. The formula is part of the stored data. A collision
/// can only refuse a certificate, and never admits one.
/// </summary>
internal static class CertificateId
{
    /// <summary>Whether <c>synod certs</c> has created the authority with this subject.</summary>
    public static bool IsOwnIssuer(string issuer) => issuer.StartsWith("CN=Synod authority", StringComparison.Ordinal);

    public static ulong Of(X509Certificate2 certificate) => Of((certificate.IssuerName.Name, certificate.SerialNumber));

    /// <summary>
    /// The serial numbers of <c>synod certs</c> are random, and count without their issuer. So a new authority can
    /// revoke the certificates of its predecessor.
    /// </summary>
    public static ulong Of((string Issuer, string Serial) certificate) =>
        OfName($"{(IsOwnIssuer(certificate.Issuer) ? "" : certificate.Issuer)}/{certificate.Serial}");

    /// <summary>A short form of the subject of an authority.</summary>
    public static ulong OfName(string name) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
