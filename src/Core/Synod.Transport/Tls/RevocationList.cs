using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Transport.Tls;

/// <summary>
/// The certificates in revocation lists (RFC 5280, §5.1). The signature of a list is not checked, because the file is
/// as trusted as the file of the authorities.
/// </summary>
internal sealed class RevocationList
{
    private readonly HashSet<(string Issuer, string Serial)> _revoked = [];

    /// <summary>Reads one list as DER, or several as PEM. Null is an empty list.</summary>
    /// <exception cref="AsnContentException">The file is malformed.</exception>
    public RevocationList(byte[]? file)
    {
        if (file is null)
        {
            return;
        }
        var text = Encoding.Latin1.GetString(file);
        if (!PemEncoding.TryFind(text, out _))
        {
            Add(file);
        }
        var unread = file.AsSpan().Count("-----BEGIN"u8);
        for (; PemEncoding.TryFind(text, out var pem); text = text[pem.Location.End..], unread--)
        {
            Add(Convert.FromBase64String(text[pem.Base64Data]));
        }
        if (unread > 0)
        {
            // The search skips a malformed list. Its certificates would be accepted again.
            throw new AsnContentException("It has an incomplete PEM revocation list.");
        }
    }

    public List<(string Issuer, byte[] Encoded)> Lists { get; } = [];

    public IEnumerable<(string Issuer, string Serial)> Entries => _revoked;

    /// <summary>The entries that <c>synod certs revoke</c> has made. Other authorities can take theirs back.</summary>
    public ulong[] OwnIds => field ??=
        [.. _revoked.Where(static entry => CertificateId.IsOwnIssuer(entry.Issuer)).Select(CertificateId.Of)];

    public bool Contains((string Issuer, string Serial) certificate) => _revoked.Contains(certificate);

    private void Add(byte[] encoded)
    {
        var list = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger(); // The version.
        }
        list.ReadSequence(); // The algorithm of the signature.
        var issuer = new X500DistinguishedName(list.ReadEncodedValue().Span).Name;
        Lists.Add((issuer, encoded));
        while (list.HasData && list.PeekTag() != Asn1Tag.Sequence)
        {
            list.ReadEncodedValue(); // The dates, and the extensions of a list without entries.
        }
        var entries = list.HasData ? list.ReadSequence() : null;
        while (entries is { HasData: true })
        {
            _revoked.Add((issuer, Convert.ToHexString(entries.ReadSequence().ReadIntegerBytes().Span)));
        }
    }
}
