using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>
/// Serves only the pages for monitoring, on separate addresses. It is a separate server, so that a scrape works even
/// while clients use all client connections.
/// </summary>
internal sealed class MetricsListener : IHttpApplication<HttpContext>, IDisposable
{
    /// <summary>
    /// The most connections. A scraper keeps one open and a probe needs one for a moment. The limit on client
    /// connections does not include these connections, so there must be few.
    /// </summary>
    private const int ConnectionsMax = 16;

    /// <summary>The most HTTP/2 requests on one connection. An answer stays in memory until it is read.</summary>
    private const int StreamsPerConnectionMax = 16;

    /// <summary>A connection without a request is closed after this time.</summary>
    private static readonly TimeSpan IdleConnection = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, PlainPage> _pages;
    private readonly KestrelServer _server;
    private readonly List<ListenAddress> _addresses;

    /// <param name="urls">Where to listen.</param>
    /// <param name="tls">The certificates for addresses with <c>https:</c>.</param>
    /// <param name="pages">All pages of the host, by path.</param>
    /// <param name="loggers">Where to log.</param>
    /// <exception cref="NodeStartException">An address is malformed.</exception>
    public MetricsListener(
        IReadOnlyList<string> urls, TlsEndpoint? tls, IReadOnlyDictionary<string, PlainPage> pages,
        ILoggerFactory loggers)
    {
        _pages = pages.Where(page => page.Value.IsForMonitoring).ToDictionary(StringComparer.Ordinal);
        var kestrel = KestrelSetup.OptionsFor(new HttpHostOptions { ListenUrls = urls, Tls = tls }, [], out _addresses);
        kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
        kestrel.Limits.Http2.MaxStreamsPerConnection = StreamsPerConnectionMax;
        kestrel.Limits.KeepAliveTimeout = IdleConnection;
        var sockets = new SocketTransportOptions { CreateBoundListenSocket = at => KestrelSetup.Bind(at, urls) };
        _server = new KestrelServer(
            Options.Create(kestrel), new SocketTransportFactory(Options.Create(sockets), loggers), loggers);
    }

    /// <summary>The addresses on which it listens. Port 0 is replaced by the selected port.</summary>
    public IReadOnlyList<string> Addresses => [.. _addresses.Select(static address => address.Url)];

    /// <summary>Starts to listen.</summary>
    public Task StartAsync(CancellationToken cancellationToken) => _server.StartAsync(this, cancellationToken);

    /// <summary>Stops listening and ends open requests.</summary>
    public Task StopAsync(CancellationToken grace) => _server.StopAsync(grace);

    /// <inheritdoc/>
    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    /// <inheritdoc/>
    public void DisposeContext(HttpContext context, Exception? exception)
    {
        // The context holds only the features, which belong to the server.
    }

    /// <inheritdoc/>
    public Task ProcessRequestAsync(HttpContext context) =>
        PlainPage.ServeAsync(_pages, context) ?? PlainPage.NotFound(context);

    /// <inheritdoc/>
    public void Dispose() => _server.Dispose();
}
