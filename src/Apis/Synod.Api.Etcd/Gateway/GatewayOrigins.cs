using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Decides which web pages may use the gateway. A browser lets every page send a POST to <c>localhost</c>, or open a
/// WebSocket there and read it. The browser only adds the page's origin to the request. Therefore pages of other
/// origins are refused unless their origin is allowed. Clients other than browsers send no origin and are accepted.
/// </summary>
/// <param name="allowed">Allowed origins such as <c>https://console.example</c>, or <c>*</c> for all.</param>
internal sealed class GatewayOrigins(IReadOnlyList<string> allowed)
{
    private const string All = "*";

    /// <summary>Whether the origin of a request is accepted.</summary>
    public bool Allows(HttpRequest request)
    {
        var origins = request.Headers[HeaderNames.Origin];
        return origins.Count == 0 || allowed.Contains(All)
            || (origins.Count == 1 && origins[0] is { } origin
                && (IsAllowed(origin) || IsSameOrigin(origin, request.Host)));
    }

    /// <summary>Adds the CORS headers, which let an accepted page read the response.</summary>
    public static void AddCorsHeaders(HttpContext http)
    {
        if (http.Request.Headers[HeaderNames.Origin] is not [{ } origin])
        {
            return;
        }
        var headers = http.Response.Headers;
        headers[HeaderNames.AccessControlAllowOrigin] = origin;
        headers[HeaderNames.Vary] = HeaderNames.Origin;
        if (HttpMethods.IsOptions(http.Request.Method))
        {
            headers[HeaderNames.AccessControlAllowMethods] = HttpMethods.Post;
            headers[HeaderNames.AccessControlAllowHeaders] = "accept, content-type, authorization";
        }
    }

    private bool IsAllowed(string origin) => allowed.Contains(origin, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Whether the page comes from the host and port of the request. The schemes are not compared, because they can
    /// differ behind a TLS proxy.
    /// </summary>
    private static bool IsSameOrigin(string origin, HostString host) =>
        Uri.TryCreate(origin, UriKind.Absolute, out var page)
        && DnsRebinding.IsImpossible(page.Host, isTls: page.Scheme == Uri.UriSchemeHttps)
        && string.Equals(page.Host, host.Host, StringComparison.OrdinalIgnoreCase)
        && (host.Port is { } port ? page.Port == port : page.IsDefaultPort);
}
