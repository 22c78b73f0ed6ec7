using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Transport.Tls;

/// <summary>
/// The certificates that follow from a cluster's secret. The key of the authority is derived from it, so all members
/// with the same secret trust each other, whatever their clocks say. Nothing is written to a disk.
/// </summary>
internal static class SecretCertificates
{
    public const string SameSecret = "--cluster-secret must be the same on all members";

    private const string AuthorityName = "Synod authority of a secret";
    private const string MemberName = "member";
    private const int KeyBytes = 32;

    /// <summary>Any caller sees a certificate, and can try secrets against it. The rounds make each try slow.</summary>
    private const int Rounds = 200_000;

    private static readonly DateTimeOffset Begin = DateTimeOffset.UnixEpoch.AddDays(1);
    private static readonly TimeSpan Validity = TimeSpan.FromDays(365 * 200);

    /// <summary>Creates the settings of one member, with a new key.</summary>
    public static TlsSettings Derive(string secret)
    {
        var scalar = Rfc2898DeriveBytes.Pbkdf2(secret, "synod cluster"u8, Rounds, HashAlgorithmName.SHA256, KeyBytes);
        scalar[0] &= 0x7f; // It must be below the order of the curve.
        using var authorityKey = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        using var authority = CertificateAuthority.SignItself(AuthorityName, authorityKey, Begin, Validity);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var member = CertificateAuthority.Sign(authority, MemberName, [MemberName], key, Begin, Validity);
        var settings = new TlsSettings
        {
            CertificateFile = "the certificate of the cluster's secret",
            KeyFile = "the key of the cluster's secret",
            AuthorityFile = "the authority of the cluster's secret",
            ClusterNames = [MemberName],
        };
        return settings with
        {
            FilesOfSecret = new Dictionary<string, byte[]>
            {
                [settings.CertificateFile] = Encoding.ASCII.GetBytes(member.ExportCertificatePem()),
                [settings.KeyFile] = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()),
                [settings.AuthorityFile] = Encoding.ASCII.GetBytes(authority.ExportCertificatePem()),
            },
        };
    }

    /// <summary>Why a certificate was refused, if either end uses a secret; otherwise null.</summary>
    public static string? MismatchOf(X509Certificate2 refused, TlsSettings own) =>
        (own.FilesOfSecret is not null, refused.Issuer == $"CN={AuthorityName}") switch
        {
            (true, true) => $"it has another secret; {SameSecret}",
            (true, false) => "it has a certificate instead of --cluster-secret; all members need the same of the two",
            (false, true) => "it has --cluster-secret instead of a certificate; all members need the same of the two",
            _ => null,
        };
}
