using System.Net.Security;
using Synod.Primitives.Tls;

namespace Synod.Objects.Client;

/// <summary>The settings of an <see cref="ObjectStore{TRoot}"/>.</summary>
public sealed record ObjectStoreOptions
{
    /// <summary>
    /// How long an operation waits for servers, for example while a new leader is elected. If a server is silent for a
    /// third of this time, the store continues with another one.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a transaction runs before a <see cref="ConflictException"/> is thrown.</summary>
    public int AttemptsMax { get; init; } = 20;

    /// <summary>The memory for objects that were read before, in bytes.</summary>
    public long CacheBytesMax { get; init; } = 64L << 20;

    /// <summary>
    /// A PEM file with the authorities of the servers. With it, connections use TLS. A server is refused if the file of
    /// the same name with the ending <c>.crl</c> revokes it.
    /// </summary>
    public string? AuthorityFile { get; init; }

    /// <summary>A PEM file with the certificate of this client, which names its user.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>A PEM file with the private key of <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>
    /// Creates new settings of TLS for each connection, instead of the three files. These settings alone then decide
    /// which servers are accepted.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <exception cref="ArgumentException">A file is unusable, or the settings contradict each other.</exception>
    internal Func<SslClientAuthenticationOptions>? ReadTls()
    {
        var files = new ClientTls(AuthorityFile, CertificateFile, KeyFile);
        if (!files.HasFiles)
        {
            return Tls;
        }
        return Tls is null
            ? () => files.OptionsFor(host: null)
            : throw new ArgumentException("Set either Tls, or AuthorityFile, CertificateFile and KeyFile.");
    }
}
