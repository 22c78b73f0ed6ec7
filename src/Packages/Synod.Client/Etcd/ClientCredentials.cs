using System.Net.Security;
using Synod.Primitives.Tls;

namespace Synod.Client.Etcd;

/// <summary>The certificates and the login of a client.</summary>
internal sealed class ClientCredentials
{
    private readonly ClientTls _tls;

    /// <summary>Reads the files that the options name.</summary>
    /// <exception cref="ArgumentException">A file is unusable, or a setting is missing. The message is one line.</exception>
    public ClientCredentials(SynodClientOptions options)
    {
        (User, Password) = (options.User ?? "", options.Password ?? "");
        if ((User.Length == 0) != (Password.Length == 0))
        {
            throw new ArgumentException("a login needs both a user and a password");
        }
        _tls = new ClientTls(options.AuthorityFile, options.CertificateFile, options.KeyFile);
    }

    public static ClientCredentials None { get; } = new(new SynodClientOptions());

    /// <summary>The name for logins; empty for none.</summary>
    public string User { get; }

    public string Password { get; }

    public bool HasCertificate => _tls.HasCertificate;

    /// <summary>With certificates every connection uses TLS. Otherwise a forgotten scheme would expose data.</summary>
    public bool RequiresTls => _tls.HasFiles;

    /// <summary>The address to connect to.</summary>
    public Uri AddressOf(Uri endpoint) =>
        RequiresTls ? new UriBuilder(endpoint) { Scheme = Uri.UriSchemeHttps }.Uri : endpoint;

    public SslClientAuthenticationOptions TlsOptions(string? host = null) => _tls.OptionsFor(host);
}
