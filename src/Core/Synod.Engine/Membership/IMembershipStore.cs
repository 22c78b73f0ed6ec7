using Synod.Contracts;

namespace Synod.Engine.Membership;

/// <summary>
/// The durable part of membership, in the data directory. The caller starts a save and polls for its end.
/// </summary>
internal interface IMembershipStore
{
    /// <summary>The identities of all members in order of their numbers; empty before they were stored once.</summary>
    IReadOnlyList<DataIdentity> Identities { get; }

    /// <summary>
    /// The bootstrap of the cluster is complete: every member has confirmed that it holds the same list.
    /// </summary>
    bool IsActive { get; }

    /// <summary>Starts to save; one save at a time.</summary>
    void Save(IReadOnlyList<DataIdentity> identities, bool isActive);

    /// <summary>Whether the save that was started is durable now.</summary>
    /// <param name="error">Why the save failed, and what to do. The node then stops.</param>
    bool TryTakeSaved(out string? error);
}
