using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Synod.Primitives.Tls;

namespace Synod.Transport.Tls;

/// <summary>
/// The number under which a cluster stores a revoked certificate. The formula is part of the stored data. A collision
/// can only refuse a certificate, and never admits one.
/// </summary>
internal static class CertificateId
{
    /// <summary>Whether <c>synod certs</c> has created the authority with this subject.</summary>
    public static bool IsOwnIssuer(string issuer) => RevocationFiles.IsOwnIssuer(issuer);

    public static ulong Of(X509Certificate2 certificate) => Of((certificate.IssuerName.Name, certificate.SerialNumber));

    public static ulong Of((string Issuer, string Serial) certificate) =>
        OfName($"{RevocationFiles.ScopeOf(certificate.Issuer)}/{certificate.Serial}");

    /// <summary>A short form of the subject of an authority.</summary>
    public static ulong OfName(string name) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
