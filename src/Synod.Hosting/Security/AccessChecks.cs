using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;

namespace Synod.Hosting.Security;

/// <summary>Authorizes work that the store does not see, such as a change of members or the renewal of a lease.</summary>
public static class AccessChecks
{
    /// <summary>Checks the rights of a caller.</summary>
    /// <param name="node">The node.</param>
    /// <param name="caller">The caller.</param>
    /// <param name="linearizable">Whether every acknowledged change of users and roles counts. It needs a leader.</param>
    /// <param name="isAllowed">Decides for a caller without the role root. It runs on the apply actor.</param>
    /// <returns>Null if the caller is allowed.</returns>
    public static Task<Failure?> AuthorizeAsync(
        this INode node, Caller caller, bool linearizable, Func<Rights, OrderedStore, bool> isAllowed)
    {
        ArgumentNullException.ThrowIfNull(node);
        var check = new RightsCheck(linearizable, isAllowed) { Caller = caller };
        node.Submit(check);
        return check.Ended.Task;
    }

    private sealed class RightsCheck(bool linearizable, Func<Rights, OrderedStore, bool> isAllowed)
        : ReadRequest(linearizable)
    {
        public TaskCompletionSource<Failure?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Run(OrderedStore store) => Ended.SetResult(null);

        public override void Fail(Failure failure) => Ended.SetResult(failure);

        protected override bool IsAllowed(Rights rights, OrderedStore store) => isAllowed(rights, store);
    }
}
