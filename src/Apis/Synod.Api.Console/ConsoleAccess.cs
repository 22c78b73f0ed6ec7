using Microsoft.AspNetCore.Http;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;

namespace Synod.Api.Console;

/// <summary>Decides which requests get data. Tokens never come in a cookie, which prevents CSRF.</summary>
internal sealed class ConsoleAccess(ClientContext clients, IReadOnlyList<string> originsAllowed)
{
    /// <summary>The commands send it. A page cannot, because browsers reserve the names that begin with Sec-.</summary>
    private const string CommandHeader = "Sec-Synod-Command";

    private enum Need
    {
        User,
        Permissions,
        Backup,
        Root,
    }

    /// <summary>Whether the node has a store beside the keys, which etcd's API does not show.</summary>
    public Func<bool> HasOtherStores { get; init; } = static () => true;

    /// <summary>Answers a request with an error, or serves it if its caller is root.</summary>
    public Task ServeRootAsync(HttpContext http, Func<Task> serve) => ServeAsync(http, Need.Root, (_, _) => serve());

    /// <summary>Serves a request that checks the permissions of its caller itself.</summary>
    public Task ServeAsync(HttpContext http, Func<AuditClient, Caller, Task> serve) =>
        ServeAsync(http, Need.Permissions, serve);

    /// <summary>Serves any user, even without a leader. The permissions of the caller can then be outdated.</summary>
    public Task ServeUserAsync(HttpContext http, Func<Caller, Task> serve) =>
        ServeAsync(http, Need.User, (_, caller) => serve(caller));

    public Task ServeBackupAsync(HttpContext http, Func<AuditClient, Task> serve) =>
        ServeAsync(http, Need.Backup, (client, _) => serve(client));

    public async ValueTask<bool> IsUserAsync(HttpContext http)
    {
        var caller = await clients.CallerOfPageAsync(http).ConfigureAwait(false);
        return clients.Authenticator!.Access.RightsOf(caller).IsUser;
    }

    private async Task ServeAsync(HttpContext http, Need need, Func<AuditClient, Caller, Task> serve)
    {
        var (caller, refusal) = await AdmitAsync(http, need).ConfigureAwait(false);
        var client = clients.LoginOf(http).Audit with { User = caller.Name };
        if (refusal?.Status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
        {
            // A search for the action of a copy must find the refused attempts too.
            var path = http.Request.Path.Value;
            client.Denied(path == "/backup" ? "backup" : http.Request.Method, AuditObject.Of("page", path));
        }
        await (refusal is var (status, why) ? Answers.Error(http, status, why) : serve(client, caller))
            .ConfigureAwait(false);
    }

    private async Task<(Caller Caller, (int Status, string Why)? Refusal)> AdmitAsync(HttpContext http, Need need)
    {
        if (await RefusalOfAnyCallerAsync(http, need).ConfigureAwait(false) is { } refusal)
        {
            return (ClientLogin.CallerOf(http.Features), refusal);
        }
        var caller = await clients.CallerOfPageAsync(http).ConfigureAwait(false);
        return (caller, clients.Authenticator!.Access.RightsOf(caller) switch
        {
            { IsUser: false } => (StatusCodes.Status401Unauthorized, "Log in first."),
            { IsRoot: false } when need == Need.Root =>
                (StatusCodes.Status403Forbidden, "This page needs the role root."),
            { MayBackUp: false } when need == Need.Backup =>
                (StatusCodes.Status403Forbidden, $"A backup needs the role root or {AccessState.BackupRole}."),
            _ => null,
        });
    }

    private async Task<(int Status, string Why)?> RefusalOfAnyCallerAsync(HttpContext http, Need need)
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
        if (need != Need.User && await clients.LoginOf(http).CatchUpAsync().ConfigureAwait(false) is not null)
        {
            return (
                StatusCodes.Status503ServiceUnavailable,
                "The node cannot reach a leader. Check with synod status that a majority of the members runs.");
        }
        if (need != Need.User && clients.Authenticator is { AdmitsCertificates: true, Access.IsEnabled: false }
            && HasOtherStores())
        {
            return (
                StatusCodes.Status403Forbidden,
                "A certificate without a user opens only the keys of etcd's API. "
                + "Add users, and run synod auth enable.");
        }
        return null;
    }

    // Kestrel does not know of the node's own TLS, so HttpRequest.IsHttps says nothing about it.
    private bool IsHostKnown(HttpRequest request) =>
        DnsRebinding.IsImpossible(request.Host.Host, request.HttpContext.Features.Get<TlsConnection>() is not null)
        || request.Headers.ContainsKey(CommandHeader)
        || originsAllowed.Any(origin => origin == "*" || (Uri.TryCreate(origin, UriKind.Absolute, out var url)
            && string.Equals(url.Host, request.Host.Host, StringComparison.OrdinalIgnoreCase)));
}
