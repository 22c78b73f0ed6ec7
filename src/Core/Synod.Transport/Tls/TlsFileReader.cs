using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Synod.Primitives.Tls;

namespace Synod.Transport.Tls;

/// <summary>
/// Reads files for TLS, and remembers their content. Each method throws a <see cref="TlsFileException"/> if a file is
/// missing or malformed.
/// </summary>
/// <param name="validAt">The time at which the node's own certificate must be valid; null accepts every one.</param>
/// <param name="inMemory">The contents by path; null to read the disk.</param>
internal sealed class TlsFileReader(DateTimeOffset? validAt, IReadOnlyDictionary<string, byte[]>? inMemory = null)
{
    private readonly Dictionary<string, byte[]> _contents = [];

    /// <summary>Compares contents, because the time of a file does not show that a symbolic link has changed.</summary>
    public bool HaveChanged() => _contents.Any(file => !Use(file.Key, Read).AsSpan().SequenceEqual(file.Value));

    public X509Certificate2Collection ReadAuthorities(string? path) =>
        path is null ? [] : Parse(path, ParseCertificates);

    public RevocationList ReadRevoked(string? path) =>
        path is null ? new RevocationList(null) : Parse(path, static bytes => new RevocationList(bytes));

    public TlsIdentity ReadIdentity(string certificateFile, string keyFile)
    {
        var chain = Parse(certificateFile, pem => CheckDates(ParseCertificates(pem)));
        return Parse(keyFile, key =>
            new TlsIdentity(certificateFile, chain, OwnCertificate.ContextOf(chain, Encoding.Latin1.GetString(key))));
    }

    private static X509Certificate2Collection ParseCertificates(byte[] pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(Encoding.Latin1.GetString(pem));
        // The import skips a malformed block. A partly copied file would remove an authority and close its connections.
        return certificates.Count < pem.AsSpan().Count("-----BEGIN CERTIFICATE-----"u8)
            ? throw new CryptographicException("It has an incomplete PEM certificate.")
            : certificates.Count > 0 ? certificates : throw new CryptographicException("It has no PEM certificate.");
    }

    private static T Use<T>(string path, Func<string, T> use)
    {
        try
        {
            return use(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or AsnContentException or ArgumentException or NotSupportedException)
        {
            throw new TlsFileException($"{path} cannot be used for TLS: {e.Message}", e);
        }
    }

    private byte[] Read(string path) => inMemory?[path] ?? File.ReadAllBytes(path);

    private T Parse<T>(string path, Func<byte[], T> parse) => Use(path, _ => parse(_contents[path] = Read(path)));

    private X509Certificate2Collection CheckDates(X509Certificate2Collection chain) =>
        validAt < chain[0].NotBefore.ToUniversalTime() || validAt > chain[0].NotAfter.ToUniversalTime()
            ? throw new CryptographicException("Its certificate has expired or is not valid yet.")
            : chain;
}
