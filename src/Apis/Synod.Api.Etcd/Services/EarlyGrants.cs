using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Membership;
using Synod.Hosting.Security;
using Synod.KeyValue;
using Synod.KeyValue.Access;

namespace Synod.Api.Etcd.Services;

/// <summary>
/// Changes of permissions before the gate of format 9, where the log has only permissions for all stores. This code
/// serves upgrades from 0.5.0, and the first moments of a cluster.
/// </summary>
internal static class EarlyGrants
{
    /// <summary>Returns the change that the log can take now.</summary>
    /// <exception cref="CallRefusedException">It would give a wrong right.</exception>
    public static async Task<AccessChange> AdaptAsync(AccessChange change, INode node, Authenticator users)
    {
        var grant = change.Grant;
        var shared = new AccessChange(change.Action)
        {
            Role = change.Role,
            Grant = grant with { Store = GrantStore.All },
        };
        if (grant.Store == GrantStore.All || (grant.Store == GrantStore.Keys && !StoreNames.TouchedBy(grant).Any()))
        {
            return shared; // It means the same on both sides of the gate.
        }
        // This member can be behind the others.
        if (await users.CatchUpAsync().ConfigureAwait(false) is { } failure)
        {
            throw new CallRefusedException(EtcdErrors.Of(failure));
        }
        var isUpgrade = node.Members.Any(static member => member.Level < FeatureLevel.Gate)
            || EndingRight.In(node.Access).Any();
        var isGrant = change.Action == AccessAction.GrantKeys;
        if (isGrant && !isUpgrade)
        {
            await users.WaitForGateAsync().ConfigureAwait(false);
        }
        if (node.Access.IsBehindGate)
        {
            return change;
        }
        var hasEarlyForm = grant.Store == GrantStore.Keys
            || (StoreNames.IsMeantForStore(grant) && StoreNames.TouchedBy(grant).SequenceEqual([grant.Store]));
        return !isGrant || (isUpgrade && hasEarlyForm)
            ? shared
            : throw AuthMessages.Invalid(
                "this permission needs data format 9, which begins when all members run this version at the same time; "
                + "upgrade, start or remove the others that synod status shows");
    }
}
