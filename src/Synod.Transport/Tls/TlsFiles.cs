using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Transport.Tls;

/// <summary>The content of the files of <see cref="TlsSettings"/> at one time.</summary>
internal sealed class TlsFiles
{
    private readonly Dictionary<string, byte[]> _contents = [];

    /// <exception cref="TlsFileException">A file is missing or malformed.</exception>
    public TlsFiles(TlsSettings settings)
    {
        Inbound = ReadIdentity(settings.CertificateFile, settings.KeyFile);
        Outbound = settings.OutboundCertificateFile is { } outbound
            ? ReadIdentity(outbound, settings.OutboundKeyFile ?? outbound)
            : Inbound;
        Authorities = settings.AuthorityFile is { } authorities ? Parse(authorities, ParseCertificates) : [];
        AuthorityKeys = [.. Authorities.Select(static authority => authority.GetPublicKeyString())];
        Revoked = settings.RevocationFile is { } list
            ? Parse(list, static bytes => new RevocationList(bytes))
            : new RevocationList(null);
    }

    public SslStreamCertificateContext Inbound { get; }

    public SslStreamCertificateContext Outbound { get; }

    public X509Certificate2Collection Authorities { get; }

    /// <summary>An authority that is renewed with the same key keeps its open connections.</summary>
    public HashSet<string> AuthorityKeys { get; }

    public RevocationList Revoked { get; }

    /// <summary>Compares contents, because the time of a file does not show that a symbolic link has changed.</summary>
    /// <exception cref="TlsFileException">A file is missing.</exception>
    public bool HaveChanged() =>
        _contents.Any(static file => !Use(file.Key, File.ReadAllBytes).AsSpan().SequenceEqual(file.Value));

    private static X509Certificate2Collection ParseCertificates(byte[] pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(Encoding.Latin1.GetString(pem));
        return certificates.Count > 0 ? certificates : throw new CryptographicException("It has no PEM certificate.");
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

    private T Parse<T>(string path, Func<byte[], T> parse) =>
        Use(path, _ => parse(_contents[path] = File.ReadAllBytes(path)));

    private SslStreamCertificateContext ReadIdentity(string certificateFile, string keyFile)
    {
        var chain = Parse(certificateFile, ParseCertificates);
        return Parse(keyFile, key =>
        {
            var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), Encoding.Latin1.GetString(key));
            // TLS on Windows cannot use a key that exists only in memory.
            own = OperatingSystem.IsWindows()
                ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null)
                : own;
            return SslStreamCertificateContext.Create(own, [.. chain.Skip(1)], offline: true);
        });
    }
}

/// <summary>A file for TLS is missing or malformed. The message is one line for the operator.</summary>
public sealed class TlsFileException : Exception
{
    internal TlsFileException(string message, Exception cause)
        : base(message, cause)
    {
    }
}
