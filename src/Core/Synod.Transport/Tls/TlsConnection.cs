using System.Net.Security;

namespace Synod.Transport.Tls;

/// <summary>One connection of a <see cref="TlsEndpoint"/>.</summary>
internal sealed class TlsConnection : IDisposable
{
    private readonly TlsEndpoint _endpoint;

    internal TlsConnection(TlsEndpoint endpoint, Stream transport, Action abort)
    {
        _endpoint = endpoint;
        Stream = new SslStream(transport);
        Abort = abort;
    }

    /// <summary>The decrypted bytes.</summary>
    public SslStream Stream { get; }

    /// <summary>The common name in the verified certificate of the other end; null if there is none.</summary>
    public string? CommonName { get; internal set; }

    /// <summary>The end of that certificate.</summary>
    internal DateTimeOffset End { get; set; }

    internal Action Abort { get; }

    /// <summary>The certificate of the other end and those of its authorities.</summary>
    internal (string Issuer, string Serial)[] Chain { get; set; } = [];

    /// <summary>The <see cref="CertificateId"/> of each link of <see cref="Chain"/>.</summary>
    internal ulong[] Ids { get; set; } = [];

    /// <summary>The public keys of <see cref="Chain"/>.</summary>
    internal string[] Keys { get; set; } = [];

    /// <summary>Why the certificate of the other end was refused.</summary>
    internal string? Refusal { get; set; }

    /// <summary>What the certificate of a caller at the port for members proves.</summary>
    internal PeerStanding Standing { get; set; }

    /// <summary>Why that caller is no member, as a phrase that follows "its certificate".</summary>
    internal string? Objection { get; set; }

    /// <inheritdoc/>
    public void Dispose()
    {
        _endpoint.Forget(this);
        Stream.Dispose();
    }
}
