using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;

namespace Synod.Api.Console;

/// <summary>Decides which requests get data. Tokens never come in a cookie, which prevents CSRF.</summary>
internal sealed class ConsoleAccess(Authenticator authenticator, IReadOnlyList<string> originsAllowed)
{
    private const string Bearer = "Bearer ";

    /// <summary>The status and the reason if the request is refused.</summary>
    public async Task<(int Status, string Why)?> RefusalAsync(HttpContext http, bool needsRoot)
    {
        if (!IsHostKnown(http.Request))
        {
            return (
                StatusCodes.Status421MisdirectedRequest,
                "The node does not know this host name. Use its IP address, or add the origin of this page to --cors.");
        }
        // Another site cannot read the answer. But it could cause the work, even with the user's client certificate.
        if ((string?)http.Request.Headers["Sec-Fetch-Site"] is "cross-site" or "same-site")
        {
            return (StatusCodes.Status403Forbidden, "Pages of other origins cannot use the console.");
        }
        // Registers and objects do not depend on the log of the store, whose users can be outdated after a start.
        if (needsRoot && !authenticator.HasCaughtUp
            && await authenticator.CatchUpAsync().ConfigureAwait(false) is not null)
        {
            return (StatusCodes.Status503ServiceUnavailable, "The node cannot check rights until it has a leader.");
        }
        return await RightsAsync(http).ConfigureAwait(false) switch
        {
            { IsUser: false } => (StatusCodes.Status401Unauthorized, "Log in first."),
            { IsRoot: false } when needsRoot => (StatusCodes.Status403Forbidden, "This page needs the role root."),
            _ => null,
        };
    }

    public async ValueTask<bool> IsUserAsync(HttpContext http) =>
        (await RightsAsync(http).ConfigureAwait(false)).IsUser;

    private async ValueTask<Rights> RightsAsync(HttpContext http)
    {
        var caller = http.Features.Get<Caller>() ?? Caller.Anonymous;
        if (authenticator.Access.IsEnabled && (string?)http.Request.Headers.Authorization is { Length: > 0 } header)
        {
            var token =
                header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..] : header;
            caller = await authenticator.IdentifyEvenWithoutLeaderAsync(token).ConfigureAwait(false);
        }
        return authenticator.Access.RightsOf(caller);
    }

    // Kestrel does not know of the node's own TLS, so HttpRequest.IsHttps says nothing about it.
    private bool IsHostKnown(HttpRequest request) =>
        DnsRebinding.IsImpossible(request.Host.Host, request.HttpContext.Features.Get<TlsConnection>() is not null)
        || originsAllowed.Any(origin => origin == "*" || (Uri.TryCreate(origin, UriKind.Absolute, out var url)
            && string.Equals(url.Host, request.Host.Host, StringComparison.OrdinalIgnoreCase)));
}
