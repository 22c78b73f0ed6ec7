using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;

namespace Synod.Hosting.Security;

/// <summary>Authorizes work that the store does not see, such as a change of members.</summary>
internal static class AccessChecks
{
    /// <summary>Checks the rights of a caller.</summary>
    /// <param name="node">The node.</param>
    /// <param name="caller">The caller.</param>
    /// <param name="linearizable">Whether every acknowledged change of users and roles counts. It needs a leader.</param>
    /// <param name="isAllowed">Decides for a caller without the role root. It runs on the apply actor.</param>
    /// <returns>Null if the caller is allowed.</returns>
    public static async Task<Failure?> AuthorizeAsync(
        this INode node, Caller caller, bool linearizable, Func<Rights, OrderedStore, bool> isAllowed)
    {
        ArgumentNullException.ThrowIfNull(node);
        var answer = await node.ReadAsync(caller, linearizable, isAllowed, static _ => true).ConfigureAwait(false);
        return answer.Failure;
    }
}
