using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>Addresses and limits of an <see cref="HttpHost"/>.</summary>
internal sealed record HttpHostOptions
{
    /// <summary>
    /// The largest <see cref="StreamsPerConnectionMax"/>. Kestrel computes four times this number in a 32-bit integer.
    /// </summary>
    public const int StreamsPerConnectionLimit = 100_000_000;

    /// <summary>
    /// Where to listen for clients: <c>http://host:port</c>, where the host is an IP address or <c>localhost</c>, or
    /// <c>unix://</c> and the path of a socket file. Port 0 selects a free one. HTTP/1.1 and HTTP/2 share each port. A
    /// host without addresses serves only this process.
    /// </summary>
    public IReadOnlyList<string> ListenUrls { get; init; } = ["http://127.0.0.1:2379"];

    /// <summary>
    /// The certificates for addresses whose scheme has an additional <c>s</c>, such as <c>https:</c> and
    /// <c>rediss:</c>. The caller disposes them.
    /// </summary>
    public TlsEndpoint? Tls { get; init; }

    /// <summary>Additional addresses that serve only the pages for monitoring, in the same form.</summary>
    public IReadOnlyList<string> MetricsUrls { get; init; } = [];

    /// <summary>
    /// The most client connections; see <see cref="ClientConnections"/>. The limit must leave file descriptors for
    /// everything else that the process opens.
    /// </summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>Whether a refusal names the memory as the reason. Otherwise it names the open files.</summary>
    public bool MemoryLimitsConnections { get; init; }

    /// <summary>The most connections that are WebSockets.</summary>
    public int WebSocketsMax { get; init; } = 1_000;

    /// <summary>
    /// The most open streams on one connection. HTTP/2 clients know the limit and delay further calls without an error,
    /// so the default is too large to be reached.
    /// </summary>
    public int StreamsPerConnectionMax { get; init; } = StreamsPerConnectionLimit;

    /// <summary>The most bytes that all clients together can send before an API reads them.</summary>
    public long UnreadBytesMax { get; init; } = 1024L * 1024 * 1024;

    /// <summary>A silent HTTP/2 client gets a ping after this time. It is at least a second, or infinite.</summary>
    public TimeSpan PingAfter { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// A connection is closed if a ping has no answer in this time. It is at least a second, or infinite.
    /// </summary>
    public TimeSpan PingTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long open requests may continue after the host has begun to stop.</summary>
    public TimeSpan CloseGrace { get; init; } = TimeSpan.FromSeconds(2);
}
