using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Synod.Hosting.Threads;
using Synod.Transport;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>Kestrel's settings for many short requests and streams that stay open for days.</summary>
internal static class KestrelSetup
{
    private const string SocketFileScheme = "unix://";

    /// <summary>The most bytes that one connection can send before an API reads them.</summary>
    private const int ConnectionWindowBytesMax = 8 * 1024 * 1024;

    /// <summary>The smallest window that HTTP/2 allows.</summary>
    private const int ConnectionWindowBytesMin = 64 * 1024;

    /// <summary>
    /// The most bytes that one request can send before an API reads them: the longest message that is allowed by
    /// default, and its framing.
    /// </summary>
    private const int StreamWindowBytes = 2 * 1024 * 1024 + 64 * 1024;

    /// <summary>A connection without any request is closed after this time. An open stream is a request.</summary>
    private static readonly TimeSpan IdleConnection = TimeSpan.FromHours(1);

    /// <summary>Translates the host's options into Kestrel's.</summary>
    /// <param name="options">Addresses and limits.</param>
    /// <param name="apis">The APIs of the addresses. The list can grow until the server starts.</param>
    /// <param name="addresses">The addresses, which know their ports after the start.</param>
    /// <exception cref="NodeStartException">An address is malformed.</exception>
    public static KestrelServerOptions OptionsFor(
        HttpHostOptions options, IReadOnlyList<IHttpApi> apis, out List<ListenAddress> addresses)
    {
        var kestrel = new KestrelServerOptions
        {
            AddServerHeader = false,
            // gRPC clients send the scheme of their channel. By default Kestrel rejects a request whose scheme does not
            // match the connection.
            AllowAlternateSchemes = true,
            // See IHttpApi.InterceptHttp2: a header table cannot be shared by two encoders.
            AllowResponseHeaderCompression = false,
            ApplicationServices = NoServices.Instance,
            RequestHeaderEncodingSelector = AuthorityDecoding.Select,
        };
        kestrel.Limits.MaxConcurrentUpgradedConnections = options.WebSocketsMax;
        kestrel.Limits.KeepAliveTimeout = IdleConnection;
        // A watch is a request whose body never ends, and its response may be silent for days.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        var http2 = kestrel.Limits.Http2;
        http2.MaxStreamsPerConnection = options.StreamsPerConnectionMax;
        http2.InitialConnectionWindowSize = UnreadBytesPerConnection(options);
        http2.InitialStreamWindowSize = Math.Min(StreamWindowBytes, UnreadBytesPerConnection(options));
        http2.KeepAlivePingDelay = options.PingAfter;
        http2.KeepAlivePingTimeout = options.PingTimeout;
        addresses = [];
        foreach (var url in options.ListenUrls)
        {
            addresses.Add(Listen(kestrel, url, Uri.UriSchemeHttp, options.Tls, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                listen.Use(next =>
                {
                    var intercepted = apis.Aggregate(next, static (http2, api) => api.InterceptHttp2(http2));
                    var regular = PrefaceDetection.Middleware(next, intercepted, isHttp2OnDemand: intercepted != next);
                    // An intercepted request would pass the refusal in HttpApplication.
                    var spare = PrefaceDetection.Middleware(next, next);
                    return connection =>
                        connection.Features.Get<ConnectionRefusal>() is null ? regular(connection) : spare(connection);
                });
            }, protocols: TlsMiddleware.Http2First));
        }
        return kestrel;
    }

    /// <summary>The part of <see cref="HttpHostOptions.UnreadBytesMax"/> that one connection gets.</summary>
    public static int UnreadBytesPerConnection(HttpHostOptions options) => (int)Math.Clamp(
        options.UnreadBytesMax / options.ConnectionsMax, ConnectionWindowBytesMin, ConnectionWindowBytesMax);

    /// <summary>Creates the socket for one address of a server.</summary>
    /// <param name="address">The address.</param>
    /// <param name="urls">All addresses of the server.</param>
    public static Socket Bind(EndPoint address, IEnumerable<string> urls) => address is IPEndPoint port
        ? AddressFamilies.Bind(port, urls.Select(EndPointOf).OfType<IPEndPoint>())
        : SocketTransportOptions.CreateDefaultBoundListenSocket(address);

    /// <summary>Adds an address.</summary>
    /// <param name="kestrel">The options of a server that is not started.</param>
    /// <param name="url">The address.</param>
    /// <param name="scheme">The scheme that the address must have, unless it is a socket file.</param>
    /// <param name="tls">The certificates, which are used if the scheme has an additional <c>s</c>.</param>
    /// <param name="configure">Sets what is served there.</param>
    /// <param name="isOnDemand">Whether all connections get an <see cref="OnDemandTransport"/>.</param>
    /// <param name="poller">Where the reads of that transport wait, unless it has TLS.</param>
    /// <param name="protocols">What TLS negotiates, in order of preference.</param>
    /// <exception cref="NodeStartException">The address is malformed.</exception>
    public static ListenAddress Listen(
        KestrelServerOptions kestrel, string url, string scheme, TlsEndpoint? tls, Action<ListenOptions> configure,
        bool isOnDemand = false, SocketPoller? poller = null, SslApplicationProtocol[]? protocols = null)
    {
        ListenAddress? result = null;
        var isTls = url.StartsWith(scheme + "s:", StringComparison.Ordinal);
        if (url.StartsWith(SocketFileScheme, StringComparison.Ordinal) && url.Length > SocketFileScheme.Length)
        {
            kestrel.ListenUnixSocket(Path.GetFullPath(url[SocketFileScheme.Length..]), Configure);
            return result!;
        }
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.AbsolutePath is not ("/" or "")
            || uri.Query.Length > 0 || uri.Port < 0)
        {
            throw new NodeStartException($"'{url}' is not an address to listen on; write it like "
                + (scheme == Uri.UriSchemeHttp ? "http://127.0.0.1:2379" : $"{scheme}://127.0.0.1:6379"));
        }
        if (isTls && tls is null)
        {
            throw new NodeStartException($"'{url}' uses TLS and needs --certs, or --cert-file and --key-file");
        }
        if (!isTls && uri.Scheme != scheme)
        {
            throw new NodeStartException($"'{url}': only {scheme}: and {scheme}s: are supported");
        }
        if (uri.Host == "localhost" && uri.Port != 0)
        {
            kestrel.ListenLocalhost(uri.Port, Configure);
        }
        else if (uri.Host == "localhost")
        {
            kestrel.Listen(IPAddress.Loopback, uri.Port, Configure);
        }
        else if (IPAddress.TryParse(uri.DnsSafeHost, out var address))
        {
            kestrel.Listen(address, uri.Port, Configure);
        }
        else
        {
            throw new NodeStartException($"'{url}': to listen, an IP address or localhost is needed, not a host name");
        }
        return result!;

        void Configure(ListenOptions listen)
        {
            result = new ListenAddress(listen, scheme, isTls);
            if (isOnDemand)
            {
                listen.Use(next => connection =>
                {
                    var client = (ClientConnection)connection;
                    if (scheme == Uri.UriSchemeHttp)
                    {
                        client.UseOnDemandTransportForHttp();
                    }
                    else
                    {
                        client.UseOnDemandTransport(isTls ? null : poller);
                    }
                    return next(connection);
                });
            }
            if (isTls)
            {
                listen.Use(next => new TlsMiddleware(tls!, protocols, next).ServeAsync);
            }
            configure(listen);
        }
    }

    private static IPEndPoint? EndPointOf(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && IPAddress.TryParse(uri.DnsSafeHost, out var address)
            ? new IPEndPoint(address, uri.Port)
            : null;

    /// <summary>Kestrel asks for optional services; there are none.</summary>
    private sealed class NoServices : IServiceProvider
    {
        public static readonly NoServices Instance = new();

        public object? GetService(Type serviceType) => null;
    }
}
