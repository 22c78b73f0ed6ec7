using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Contracts;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Hosting.Usage.Space;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>Shows the tree in the console.</summary>
internal sealed class TreeView : ICountedView
{
    private const int RowsMax = 25;

    public string Page => "tree";

    public ISpaceSource Space { get; } = new TreeSpace();

    public bool Shows(IStateMachine state) => TreeListing.IsTree(state);

    public long? BytesOf(IStateMachine state) => null;

    /// <summary>With users, the caller is root. Without them it is any client, so the ACLs count.</summary>
    public async Task<StorePage> ReadAsync(HostedNode node, IQueryCollection query)
    {
        var prefix = query["prefix"].ToString();
        var from = query["from"].ToString();
        var path = (string?)query["key"];
        var isRoot = node.Authenticator.Access.IsEnabled;
        var (nodes, failure) = node.Groups.TryGetValue(TreeListing.GroupName, out var group)
            ? await group.QueryAsync(linearizable: false, state => path is null
                ? TreeListing.Of(state, prefix, from, RowsMax + 1, isRoot)
                : TreeListing.At(state, path, isRoot)).ConfigureAwait(false)
            : default;
        if (failure is not null)
        {
            return new StorePage.Error(StatusCodes.Status503ServiceUnavailable, $"The tree cannot be read: {failure}.");
        }
        if (nodes is null)
        {
            return new StorePage.Error(StatusCodes.Status404NotFound, "This node has no tree.");
        }
        var page = new TreePage([.. nodes.Take(RowsMax)], nodes.ElementAtOrDefault(RowsMax)?.Path);
        return new StorePage.Content(JsonSerializer.Serialize(page, TreePageJson.Default.TreePage));
    }
}

/// <summary>Nodes of the tree, and the path at which the next page begins.</summary>
internal sealed record TreePage(IReadOnlyList<ListedNode> Nodes, string? Next);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(TreePage))]
internal sealed partial class TreePageJson : JsonSerializerContext;
