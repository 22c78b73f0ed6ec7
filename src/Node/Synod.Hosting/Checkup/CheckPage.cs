using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Audit;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.Node;

namespace Synod.Hosting.Checkup;

/// <summary>
/// <c>/check</c>: the findings for <c>synod check</c>, as JSON. Like the status of etcd's API it needs a user, because
/// it lists the weak points of the cluster.
/// </summary>
internal sealed class CheckPage(NodeLife life, ClientContext clients, PageBuilder builder) : PlainPage
{
    /// <inheritdoc/>
    public override async Task ServeAsync(HttpContext http)
    {
        // Before that its state is empty, and so it would take every caller for a user.
        if (!life.Keys.Node.Status.Serving)
        {
            await Write(http, StatusCodes.Status503ServiceUnavailable, Text, "The node is not part of a cluster now.\n")
                .ConfigureAwait(false);
            return;
        }
        var caller = await clients.CallerOfPageAsync(http).ConfigureAwait(false);
        if (!clients.Authenticator!.Access.RightsOf(caller).IsUser)
        {
            (clients.LoginOf(http).Audit with { User = caller.Name })
                .Denied(http.Request.Method, AuditObject.Of("page", http.Request.Path.Value));
            await Write(http, StatusCodes.Status401Unauthorized, Text, "Log in first.\n").ConfigureAwait(false);
            return;
        }
        if (await builder.BuildOrRefuseAsync(http, life.Proofs.AskAsync, Build).ConfigureAwait(false) is { } page)
        {
            await Write(http, StatusCodes.Status200OK, Json, page).ConfigureAwait(false);
        }
    }

    private byte[] Build() => JsonSerializer.SerializeToUtf8Bytes(life.Checkup.View, StateJson.Default.CheckView);
}
