using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Synod.Engine.Requests;
using Synod.Hosting.Http.InProcess;
using Synod.Hosting.Load;
using Synod.Hosting.Logging;
using Synod.Hosting.Metrics;
using Synod.Hosting.Serving;
using Synod.Hosting.Threads;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>
/// The HTTP server of a node, shared by all of its HTTP APIs. Add the APIs before the start. The host also serves
/// <c>/metrics</c>, <c>/version</c> and the pages of the APIs.
/// </summary>
internal sealed class HttpHost : IAsyncDisposable
{
    /// <summary>The limit for received bytes of a connection that are not read yet. It is Kestrel's default.</summary>
    private const int ReadBufferBytesMax = 1024 * 1024;

    private readonly HttpHostOptions _options;
    private readonly ILogger _log;
    private readonly MetricsCollector _metrics = new();
    private readonly ProcessMetrics _process;
    private readonly Meter _meter;
    private readonly ApiRequests _requests;
    private readonly PageBuilder _scrapes;
    private readonly AdaptedLoggers _kestrelLoggers;
    private readonly SocketConnectionContextFactory _sockets;
    private readonly ClientListenerFactory _listeners;
    private readonly KestrelServer _server;
    private readonly List<IHttpApi> _apis = [];
    private readonly List<ConnectionEndpoint> _endpoints = [];
    private readonly List<IDedicatedHttpApi> _dedicated = [];
    private readonly List<ListenAddress> _dedicatedAddresses = [];
    private readonly List<ListenAddress> _addresses;
    private MetricsListener? _metricsListener;
    private TlsEndpoint? _tlsWithoutAuthority;
    private Task? _stopped;

    /// <summary>Creates a host that does not listen yet.</summary>
    /// <param name="options">Addresses and limits.</param>
    /// <param name="loggers">Where to log.</param>
    /// <param name="time">The clock for APIs and time limits; the system's by default.</param>
    /// <exception cref="NodeStartException">An address is malformed.</exception>
    public HttpHost(HttpHostOptions options, ILoggerFactory loggers, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        Loggers = loggers;
        Time = time ?? TimeProvider.System;
        _log = loggers.CreateLogger("Synod.Hosting");
        _kestrelLoggers = new AdaptedLoggers(loggers)
        {
            LevelMin = LogLevel.Warning,
            // Kestrel warns that HTTP/2 does not work without TLS. With PrefaceDetection it does.
            LevelOf = static (id, level) => id.Name == "Http2DisabledWithHttp1AndNoTls" ? LogLevel.Debug : level,
        };
        var kestrel = KestrelSetup.OptionsFor(options, _apis, out _addresses);
        Connections = new ClientConnections(options.ConnectionsMax, Time, _log)
        {
            IsLimitedByMemory = options.MemoryLimitsConnections,
        };
        _sockets = new SocketConnectionContextFactory(
            new SocketConnectionFactoryOptions
            {
                MaxReadBufferSize = Math.Min(KestrelSetup.UnreadBytesPerConnection(options), ReadBufferBytesMax),
            },
            _kestrelLoggers.CreateLogger("Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets"));
        _listeners = new ClientListenerFactory(Connections, _sockets);
        _server = new KestrelServer(Options.Create(kestrel), _listeners, _kestrelLoggers);
        _process = new ProcessMetrics(MeterScope);
        _meter = Connections.CreateMeter(MeterScope);
        _requests = new ApiRequests(_meter);
        _scrapes = NewPageBuilder();
    }

    /// <summary>Where APIs log.</summary>
    public ILoggerFactory Loggers { get; }

    /// <summary>The clock for deadlines.</summary>
    public TimeProvider Time { get; }

    /// <summary>
    /// The scope of meters that belong to this host. <c>/metrics</c> shows them, and meters of Synod without a scope,
    /// but not those of another host in the same process.
    /// </summary>
    public object MeterScope => _metrics;

    /// <summary>The addresses on which the host listens for clients. Port 0 is replaced by the selected port.</summary>
    public IReadOnlyList<string> Addresses { get; private set; } = [];

    /// <summary>
    /// The addresses that serve only the pages for monitoring. Port 0 is replaced by the selected port.
    /// </summary>
    public IReadOnlyList<string> MetricsAddresses { get; private set; } = [];

    internal ClientConnections Connections { get; }

    /// <summary>Where the APIs count their requests by user.</summary>
    internal NodeLoad Load { get; init; } = new(TimeProvider.System);

    /// <summary>
    /// Whether a request to the client port gets the metrics that name users. Set it before the start.
    /// </summary>
    internal Func<HttpContext, ValueTask<bool>> MaySeeUsers { get; set; } = static _ => new(true);

    /// <summary>The addresses of all APIs, without those for monitoring. It is empty before the start.</summary>
    internal IReadOnlyList<ListenAddress> Listening { get; private set; } = [];

    /// <summary>Reads the clients of APIs that run inline. Set it before adding them.</summary>
    internal SocketPoller? Poller { get; set; }

    /// <summary>Repeats a check in the wake-ups of the node; null without a node. Set it before adding APIs.</summary>
    internal Action<TimeSpan, Action>? RepeatShort { get; set; }

    /// <summary>Pages that belong to no API, by path. Add them before the start.</summary>
    internal Dictionary<string, PlainPage> NodePages { get; } = [];

    /// <summary>Prepares the metrics, so that no gauge blocks the thread. Set it before the start.</summary>
    internal Func<Task> BeforeScrape { get; set; } = static () => Task.CompletedTask;

    /// <summary>Adds counts to the request metrics of an API. Call it before the start.</summary>
    public void Measure(string api, IRequestCounts counts) => _requests.Add(api, counts);

    /// <summary>Creates the counter for the refusals of an API. Call it before the start.</summary>
    internal LimitRefusals RefusalsOf(string api) => _requests.Add(new LimitRefusals(api, _log, Time));

    /// <summary>Each page needs its own, so that a blocked page delays no other.</summary>
    internal PageBuilder NewPageBuilder() => new(Time, Loggers);

    /// <summary>Adds an API. The host disposes it.</summary>
    public void Add(IHttpApi api) => _apis.Add(api);

    /// <summary>Adds an HTTP API with addresses of its own. The host disposes it.</summary>
    /// <exception cref="NodeStartException">An address is malformed.</exception>
    public void Add(IDedicatedHttpApi api)
    {
        _dedicated.Add(api);
        var tls = api.WaivesCertificates && _options.Tls is { } mutual
            ? _tlsWithoutAuthority ??= mutual.WithoutAuthority()
            : _options.Tls;
        _dedicatedAddresses.AddRange(api.ListenUrls.Select(url => KestrelSetup.Listen(
            _server.Options, url, Uri.UriSchemeHttp, tls, listen => listen.Use(next => connection =>
            {
                connection.Features.Set(api);
                return PrefaceDetection.Middleware(next, next)(connection);
            }), isOnDemand: true, protocols: TlsMiddleware.Http1First)));
    }

    /// <summary>Adds an API with a protocol and addresses of its own. The host disposes it.</summary>
    /// <returns>Its addresses. After the start of the host, port 0 is replaced by the selected port.</returns>
    /// <exception cref="NodeStartException">An address is malformed.</exception>
    public ConnectionEndpoint Add(IConnectionApi api)
    {
        var endpoint = new ConnectionEndpoint(api, _server.Options, _options.Tls, Poller);
        _endpoints.Add(endpoint);
        return endpoint;
    }

    /// <summary>
    /// Creates a handler that sends requests to the APIs without a connection. It works until the host stops.
    /// </summary>
    /// <param name="caller">The user of requests without a token; null for none.</param>
    public HttpMessageHandler CreateInProcessHandler(Caller? caller = null) =>
        new InProcessHandler(_apis, NodePages.GetValueOrDefault(TimePage.Path), () => _stopped is not null, caller);

    /// <summary>Starts to listen.</summary>
    /// <exception cref="NodeStartException">
    /// The host cannot listen on an address. The caller must dispose the host.
    /// </exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        var use = "clients";
        IReadOnlyList<string> urls =
        [
            .. _options.ListenUrls, .. _endpoints.SelectMany(endpoint => endpoint.Api.ListenUrls),
            .. _dedicated.SelectMany(static api => api.ListenUrls),
        ];
        _listeners.Urls = urls;
        try
        {
            if (urls.Count > 0) // Kestrel without addresses would listen on port 5000.
            {
                var application = new HttpApplication(_apis, Pages(MaySeeUsers))
                {
                    HasDedicatedApis = _dedicated.Count > 0,
                };
                await _server.StartAsync(application, cancellationToken).ConfigureAwait(false);
                Addresses = [.. _addresses.Select(static address => address.Url)];
            }
            if (_options.MetricsUrls.Count > 0)
            {
                (use, urls) = ("metrics", _options.MetricsUrls);
                var pages = Pages(maySeeUsers: static _ => new(true));
                _metricsListener = new MetricsListener(urls, _options.Tls, pages, _kestrelLoggers);
                await _metricsListener.StartAsync(cancellationToken).ConfigureAwait(false);
                MetricsAddresses = _metricsListener.Addresses;
            }
        }
        catch (Exception e) when (e is IOException or SocketException or AddressInUseException)
        {
            throw ListenProblem.OfAny(use, urls, e);
        }
        Listening = [.. _addresses, .. _dedicatedAddresses, .. _endpoints.SelectMany(static each => each.Listening)];
        foreach (var address in Listening)
        {
            _log.Serving(address.Url);
        }
        foreach (var address in MetricsAddresses)
        {
            _log.ServingMetrics(address);
        }
    }

    /// <summary>
    /// Ends the calls of the APIs, gives other requests <see cref="HttpHostOptions.CloseGrace"/>, and closes all
    /// connections.
    /// </summary>
    public ValueTask DisposeAsync() => new(_stopped ??= StopAsync());

    private Dictionary<string, PlainPage> Pages(Func<HttpContext, ValueTask<bool>> maySeeUsers)
    {
        var pages = new Dictionary<string, PlainPage>(NodePages, StringComparer.Ordinal)
        {
            ["/metrics"] = new MetricsPage(_metrics, _requests, Load, _apis, _scrapes)
            {
                BeforeScrape = BeforeScrape,
                MaySeeUsers = maySeeUsers,
            },
            ["/version"] = new VersionPage(_apis),
        };
        foreach (var (path, page) in _apis.SelectMany(api => api.Pages))
        {
            pages.Add(path, page);
        }
        return pages;
    }

    private async Task StopAsync()
    {
        foreach (var api in _apis)
        {
            await api.DisposeAsync().ConfigureAwait(false);
        }
        foreach (var endpoint in _endpoints)
        {
            await endpoint.Api.DisposeAsync().ConfigureAwait(false);
        }
        using var grace = new CancellationTokenSource(_options.CloseGrace);
        await _server.StopAsync(grace.Token).ConfigureAwait(false);
        _server.Dispose();
        _dedicated.ForEach(static api => api.Dispose());
        _tlsWithoutAuthority?.Dispose();
        _sockets.Dispose();
        if (_metricsListener is not null)
        {
            await _metricsListener.StopAsync(grace.Token).ConfigureAwait(false);
            _metricsListener.Dispose();
        }
        _meter.Dispose();
        _process.Dispose();
        _metrics.Dispose();
        _log.Closed();
    }
}
