using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Hosting.Usage;

namespace Synod.WebConsole;

/// <summary>Serves the console of a node through the web server of its application, with the rights of root.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The host disposes its APIs.")]
internal sealed class ApplicationConsole(SynodNode node)
{
    /// <summary>The calls of the console's pages. Users, members and backups are not among them.</summary>
    private static readonly string[] s_calls =
    [
        "/v3/kv/range", "/v3/kv/txn", "/v3/watch", "/v3/lease/leases", "/v3/lease/timetolive", "/v3/lease/revoke",
        "/v3/maintenance/alarm",
    ];

    /// <summary>With discovery, a node can get another host.</summary>
    private volatile HostApis? _apis;

    /// <summary>Connects this console with each host that starts with the returned settings.</summary>
    public NodeHostOptions AddTo(NodeHostOptions host) =>
        host with { HttpApis = [hosted => _apis = new HostApis(host.HttpApis.Single()(hosted), hosted, node)] };

    /// <summary>Serves a request that the application has authorized; null if the node does not run.</summary>
    public Task? TryServe(HttpContext http, string path)
    {
        if (_apis is not { IsStopped: false } apis)
        {
            return null;
        }
        // A browser adds the application's cookie to the requests of every site. A link has no Origin, and may pass.
        var isCall = s_calls.Contains(path);
        var isEditor = path is "/console/rows/open" or "/console/rows/edit";
        if ((isCall || isEditor || http.Request.Headers.Origin.Count > 0) && !IsSameOrigin(http.Request))
        {
            return PlainPage.Write(
                http, StatusCodes.Status403Forbidden, PlainPage.Text, "Other origins cannot use the console.\n");
        }
        if (isEditor)
        {
            return apis.ServeEditorAsync(http, path.Split('/')[^1]);
        }
        var isPage = path == "/" || path.StartsWith("/console/", StringComparison.Ordinal);
        return (isCall ? apis.TryServe(ExchangeOf(http, path))
            : isPage ? apis.Console.TryServe(ExchangeOf(http, path))
            : UsagePages.Serves(path) ? apis.ConsoleUsage.TryServe(ExchangeOf(http, path))
            : null) ?? PlainPage.NotFound(http);
    }

    private static bool IsSameOrigin(HttpRequest request) => (string?)request.Headers["Sec-Fetch-Site"] is { } site
        ? site == "same-origin"
        : (string?)request.Headers.Origin is not { } origin
            || (Uri.TryCreate(origin, UriKind.Absolute, out var page)
                && page.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase)
                && (page.Scheme == Uri.UriSchemeHttps || !request.IsHttps));

    private static HttpExchange ExchangeOf(HttpContext http, string path)
    {
        var request = http.Request;
        IHeaderDictionary headers = new HeaderDictionary();
        foreach (var (name, values) in request.Headers)
        {
            headers[name] = values;
        }
        headers.Authorization = default; // It is the application's, and the node would take it for its own token.
        headers.Origin = default;
        var features = new FeatureCollection(http.Features);
        features.Set(InProcessConnections.Owner);
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = request.Method,
            Protocol = request.Protocol,
            Scheme = request.Scheme,
            Path = path,
            QueryString = request.QueryString.Value ?? "",
            Headers = headers,
            Body = request.Body,
        });
        var exchange = new HttpExchange();
        exchange.Http.Initialize(features);
        return exchange;
    }
}
