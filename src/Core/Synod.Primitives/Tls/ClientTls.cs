using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Synod.Primitives.Tls;

/// <summary>The files with which a client uses TLS.</summary>
internal sealed class ClientTls
{
    private readonly X509Certificate2Collection? _authorities;
    private readonly SslStreamCertificateContext? _identity;

    /// <summary>It is read for each connection, so a running client follows a new revocation.</summary>
    private readonly string? _revocationFile;

    /// <exception cref="ArgumentException">A file is unusable or missing. The message is one line.</exception>
    public ClientTls(string? authorityFile, string? certificateFile, string? keyFile)
    {
        if (string.IsNullOrEmpty(certificateFile) != string.IsNullOrEmpty(keyFile))
        {
            throw new ArgumentException("a certificate and its key are needed together");
        }
        _authorities = Read(authorityFile, ReadCertificates);
        var chain = Read(certificateFile, ReadCertificates);
        _identity = Read(keyFile, path => OwnCertificate.ContextOf(chain!, File.ReadAllText(path)));
        _revocationFile = _authorities is null ? null : Path.ChangeExtension(Path.GetFullPath(authorityFile!), ".crl");
        ReadRevoked(); // A malformed file fails here, and not at the first call.
    }

    public bool HasCertificate => _identity is not null;

    public bool HasFiles => _authorities is not null || _identity is not null;

    public SslClientAuthenticationOptions OptionsFor(string? host)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = host, ClientCertificateContext = _identity };
        if (_authorities is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(_authorities);
            // An exception has the reason, which the message for a result of false lacks.
            options.RemoteCertificateValidationCallback = (_, _, chain, errors) => RefusalOf(chain, errors) is { } why
                ? throw new AuthenticationException($"The remote certificate is invalid: {why}")
                : true;
        }
        return options;
    }

    private static T? Read<T>(string? path, Func<string, T> read)
        where T : class
    {
        try
        {
            return string.IsNullOrEmpty(path) ? null : read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or AsnContentException)
        {
            throw new ArgumentException($"{path} cannot be used for TLS: {e.Message}", e);
        }
    }

    private static X509Certificate2Collection ReadCertificates(string path)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(File.ReadAllText(path));
        return certificates.Count > 0 ? certificates : throw new CryptographicException("It has no PEM certificate.");
    }

    private string? RefusalOf(X509Chain? chain, SslPolicyErrors errors)
    {
        var remaining = TrustedAuthorities.RemainingErrors(_authorities!, chain, errors);
        if (chain is null || remaining != SslPolicyErrors.None)
        {
            return remaining == SslPolicyErrors.RemoteCertificateChainErrors && chain is not null
                ? string.Join(", ", chain.ChainStatus.Select(static status => status.Status))
                : remaining.ToString();
        }
        try
        {
            var links = chain.ChainElements.Select(static link =>
                (RevocationFiles.ScopeOf(link.Certificate.IssuerName.Name), link.Certificate.SerialNumber));
            return ReadRevoked().Overlaps(links) ? $"it is revoked in {_revocationFile}" : null;
        }
        catch (ArgumentException e)
        {
            return e.Message;
        }
    }

    private HashSet<(string Scope, string Serial)> ReadRevoked() => !File.Exists(_revocationFile) ? [] :
    [
        .. Read(_revocationFile, static path => RevocationFiles.Parse(File.ReadAllBytes(path)))!.SelectMany(
            static list => list.Serials, static (list, serial) => (RevocationFiles.ScopeOf(list.Issuer), serial)),
    ];
}
