using Microsoft.AspNetCore.Http;
using Synod.Engine;
using Synod.Hosting.Cluster;

namespace Synod.Hosting.Http;

/// <summary><c>/identity</c>: which cluster and member answer here. It needs no leader and no disk.</summary>
internal sealed class IdentityPage(StateMachineNode node) : PlainPage
{
    /// <inheritdoc/>
    public override Task ServeAsync(HttpContext http)
    {
        var list = node.Membership.List;
        var member = list?.Find(node.Status.Self)?.PublicId ?? 0;
        var text = $$"""{"cluster":"{{ClusterMark.TextOf(list)}}","member":"{{member:x}}"}""";
        return Write(http, StatusCodes.Status200OK, Json, text);
    }
}
