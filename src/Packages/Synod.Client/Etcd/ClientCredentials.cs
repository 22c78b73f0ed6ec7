using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Synod.Transport.Tls;

namespace Synod.Client.Etcd;

/// <summary>The certificates and the login of a client.</summary>
internal sealed class ClientCredentials
{
    private readonly X509Certificate2Collection? _authorities;
    private readonly SslStreamCertificateContext? _identity;

    /// <summary>Reads the files that the options name.</summary>
    /// <exception cref="ArgumentException">A file is unusable, or a setting is missing. The message is one line.</exception>
    public ClientCredentials(SynodClientOptions options)
    {
        (User, Password) = (options.User ?? "", options.Password ?? "");
        if ((User.Length == 0) != (Password.Length == 0))
        {
            throw new ArgumentException("a login needs both a user and a password");
        }
        if (string.IsNullOrEmpty(options.CertificateFile) != string.IsNullOrEmpty(options.KeyFile))
        {
            throw new ArgumentException("a certificate and its key are needed together");
        }
        _authorities = Read(options.AuthorityFile, ReadCertificates);
        var chain = Read(options.CertificateFile, ReadCertificates);
        _identity = Read(options.KeyFile, key => IdentityOf(chain!, key));
    }

    public static ClientCredentials None { get; } = new(new SynodClientOptions());

    /// <summary>The name for logins; empty for none.</summary>
    public string User { get; }

    public string Password { get; }

    public bool HasCertificate => _identity is not null;

    /// <summary>With certificates every connection uses TLS. Otherwise a forgotten scheme would expose data.</summary>
    public bool RequiresTls => _authorities is not null || _identity is not null;

    /// <summary>The address to connect to.</summary>
    public Uri AddressOf(Uri endpoint) =>
        RequiresTls ? new UriBuilder(endpoint) { Scheme = Uri.UriSchemeHttps }.Uri : endpoint;

    public SslClientAuthenticationOptions TlsOptions(string? host = null)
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
            options.RemoteCertificateValidationCallback = (_, _, chain, errors) => Accept(_authorities, chain, errors);
        }
        return options;
    }

    /// <summary>Refuses with an exception, because the message for a result of false has no reason.</summary>
    private static bool Accept(X509Certificate2Collection authorities, X509Chain? chain, SslPolicyErrors errors)
    {
        var remaining = TrustedAuthorities.RemainingErrors(authorities, chain, errors);
        if (remaining == SslPolicyErrors.None)
        {
            return true;
        }
        var reason = remaining == SslPolicyErrors.RemoteCertificateChainErrors && chain is not null
            ? string.Join(", ", chain.ChainStatus.Select(static status => status.Status))
            : remaining.ToString();
        throw new AuthenticationException($"The remote certificate is invalid: {reason}");
    }

    private static T? Read<T>(string? path, Func<string, T> parse)
        where T : class
    {
        try
        {
            return string.IsNullOrEmpty(path) ? null : parse(File.ReadAllText(path));
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new ArgumentException($"{path} cannot be used for TLS: {e.Message}", e);
        }
    }

    private static X509Certificate2Collection ReadCertificates(string pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("It has no PEM certificate.");
    }

    private static SslStreamCertificateContext IdentityOf(X509Certificate2Collection chain, string key)
    {
        var own = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), key);
        // TLS on Windows cannot use a key that exists only in memory.
        own = OperatingSystem.IsWindows()
            ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), password: null)
            : own;
        return SslStreamCertificateContext.Create(own, [.. chain.Skip(1)], offline: true);
    }
}
