using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Primitives.Tls;

/// <summary>
/// Parses revocation lists (RFC 5280, §5.1). The signature of a list is not checked, because the file is as trusted as
/// the file of the authorities.
/// </summary>
internal static class RevocationFiles
{
    /// <summary>Reads one list as DER, or several as PEM.</summary>
    /// <exception cref="AsnContentException">The file is malformed.</exception>
    public static List<(string Issuer, byte[] Encoded, List<string> Serials)> Parse(byte[] file)
    {
        var text = Encoding.Latin1.GetString(file);
        List<byte[]> lists = PemEncoding.TryFind(text, out _) ? [] : [file];
        var unread = file.AsSpan().Count("-----BEGIN"u8);
        for (; PemEncoding.TryFind(text, out var pem); text = text[pem.Location.End..], unread--)
        {
            lists.Add(Convert.FromBase64String(text[pem.Base64Data]));
        }
        if (unread > 0)
        {
            // The search skips a malformed list. Its certificates would be accepted again.
            throw new AsnContentException("It has an incomplete PEM revocation list.");
        }
        return lists.ConvertAll(ParseList);
    }

    /// <summary>
    /// The issuer under which a serial number counts. Those of <c>synod certs</c> are random, and count without one. So
    /// a new authority can revoke the certificates of its predecessor.
    /// </summary>
    public static string ScopeOf(string issuer) => IsOwnIssuer(issuer) ? "" : issuer;

    public static bool IsOwnIssuer(string issuer) => issuer.StartsWith("CN=Synod authority", StringComparison.Ordinal);

    private static (string Issuer, byte[] Encoded, List<string> Serials) ParseList(byte[] encoded)
    {
        var list = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger(); // The version.
        }
        list.ReadSequence(); // The algorithm of the signature.
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        while (list.HasData && list.PeekTag() != Asn1Tag.Sequence)
        {
            list.ReadEncodedValue(); // The dates, and the extensions of a list without entries.
        }
        List<string> serials = [];
        var entries = list.HasData ? list.ReadSequence() : null;
        while (entries is { HasData: true })
        {
            serials.Add(Convert.ToHexString(entries.ReadSequence().ReadIntegerBytes().Span));
        }
        return (issuer, encoded, serials);
    }
}
