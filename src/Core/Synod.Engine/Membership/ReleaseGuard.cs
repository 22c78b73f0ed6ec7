using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Keeps this node out of a cluster with three releases. The handshake refuses a member before 0.3.0, but a member of
/// 0.3.0 accepts it, and would pass it commands that it misreads. The release 0.5.0 deletes this class.
/// </summary>
internal sealed class ReleaseGuard
{
    private readonly SortedList<NodeId, uint> _linkLevels = [];

    /// <summary>Whether a member of 0.3.0 is connected. Without one, there is no refusal.</summary>
    public bool HasPredecessor => _linkLevels.ContainsValue(LinkLevel.Predecessor);

    public void LinkUp(NodeId peer, uint level) => _linkLevels[peer] = level;

    public void LinkDown(NodeId peer) => _linkLevels.Remove(peer);

    /// <summary>Why this node must stop, or null.</summary>
    /// <param name="members">The members, with all announcements up to that of this process.</param>
    public string? RefusalOf(IEnumerable<Member> members)
    {
        // A connected member has passed the handshake, and announces its new release soon.
        var old = members.FirstOrDefault(m => m.Level < FeatureLevel.Horizons && !_linkLevels.ContainsKey(m.Id));
        if (old is null || !HasPredecessor)
        {
            return null;
        }
        const string Last = LinkLevel.PredecessorRelease;
        return $"three releases cannot run together: {old.Name} has last run one before {Last}, and another member "
            + $"runs {Last}. Upgrade {old.Name} to {Last} or remove it, and run {Last} on this member until then";
    }
}
