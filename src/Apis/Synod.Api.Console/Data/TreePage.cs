using Microsoft.AspNetCore.Http;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.ZooKeeper;

namespace Synod.Api.Console.Data;

/// <summary>Nodes of the tree of ZooKeeper clients, and the path at which the next page begins.</summary>
internal sealed record TreePage(IReadOnlyList<ListedNode> Nodes, string? Next)
{
    private const int RowsMax = 25;

    /// <summary>With users, the caller is root. Without them it is any client, so the ACLs count.</summary>
    public static async Task ServeAsync(HttpContext http, HostedNode node)
    {
        var (prefix, from) = (http.Request.Query["prefix"].ToString(), http.Request.Query["from"].ToString());
        var isRoot = node.Authenticator.Access.IsEnabled;
        var (nodes, failure) = node.Groups.TryGetValue(TreeListing.GroupName, out var group)
            ? await group.QueryAsync(
                linearizable: false, state => TreeListing.Of(state, prefix, from, RowsMax + 1, isRoot))
                .ConfigureAwait(false)
            : default;
        await (failure is not null
            ? Answers.Error(http, StatusCodes.Status503ServiceUnavailable, $"The tree cannot be read: {failure}.")
            : nodes is null
            ? Answers.Error(http, StatusCodes.Status404NotFound, "This node has no tree.")
            : Answers.Json(http, new TreePage([.. nodes.Take(RowsMax)], nodes.ElementAtOrDefault(RowsMax)?.Path)))
            .ConfigureAwait(false);
    }
}
