using System.Formats.Asn1;
using Synod.Primitives.Tls;

namespace Synod.Transport.Tls;

/// <summary>The certificates in a file of revocation lists.</summary>
internal sealed class RevocationList
{
    private readonly HashSet<(string Issuer, string Serial)> _revoked = [];

    /// <summary>Null is an empty list.</summary>
    /// <exception cref="AsnContentException">The file is malformed.</exception>
    public RevocationList(byte[]? file)
    {
        foreach (var (issuer, encoded, serials) in file is null ? [] : RevocationFiles.Parse(file))
        {
            Lists.Add((issuer, encoded));
            _revoked.UnionWith(serials.Select(serial => (issuer, serial)));
        }
    }

    public List<(string Issuer, byte[] Encoded)> Lists { get; } = [];

    public IEnumerable<(string Issuer, string Serial)> Entries => _revoked;

    /// <summary>The entries that <c>synod certs revoke</c> has made. Other authorities can take theirs back.</summary>
    public ulong[] OwnIds => field ??=
        [.. _revoked.Where(static entry => CertificateId.IsOwnIssuer(entry.Issuer)).Select(CertificateId.Of)];

    /// <summary>The <see cref="CertificateId"/> of each entry.</summary>
    public IReadOnlySet<ulong> Ids => field ??= _revoked.Select(CertificateId.Of).ToHashSet();

    public bool Contains((string Issuer, string Serial) certificate) => _revoked.Contains(certificate);
}
