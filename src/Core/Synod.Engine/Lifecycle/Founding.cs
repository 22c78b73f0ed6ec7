using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>What a founder does when it meets another cluster that was founded with the same settings.</summary>
internal enum FoundingVerdict
{
    /// <summary>Its own cluster is the real one.</summary>
    Continue,

    /// <summary>It stops. The other cluster cannot refill it now, so an operator decides.</summary>
    Stop,

    /// <summary>It stops, and the other cluster refills it at its next start.</summary>
    Rejoin,
}

/// <summary>
/// A cluster is founded once. Founders that have all lost their disks cannot know that it has grown since, and found it
/// again. This rule ends the second cluster.
/// </summary>
internal static class Founding
{
    /// <param name="self">This node.</param>
    /// <param name="own">The list of its cluster.</param>
    /// <param name="other">A list that another node has shown.</param>
    /// <param name="hasQuorum">Whether that node has a leader and a quorum without this node.</param>
    public static FoundingVerdict Meet(NodeId self, MemberList own, MemberList other, bool hasQuorum)
    {
        // Only a cluster with its first list gives way. Otherwise both could, and discard each other's data.
        var claimsThisNode = own.Number == 1 && other.ClusterId == own.ClusterId && other.Origin != own.Origin
            && other.Find(self) is { } entry && own.Find(self) is { } founder && entry.PeerUrl == founder.PeerUrl
            && entry.Identity != founder.Identity;
        // Without a quorum, the other list can come from an old member of a cluster that was restored on purpose.
        return !claimsThisNode ? FoundingVerdict.Continue
            : hasQuorum && other.Number > 1 ? FoundingVerdict.Rejoin
            : own.Members.Count == 1 ? FoundingVerdict.Stop
            : FoundingVerdict.Continue;
    }

    /// <summary>
    /// The member of this node's cluster from which <paramref name="other"/> was recovered, or null. A recovery keeps
    /// the identity of that member, and skips numbers of the list.
    /// </summary>
    public static MemberEntry? SurvivorIn(MemberList own, MemberList other) =>
        other.ClusterId == own.ClusterId && other.Origin != own.Origin && other.Number > own.Number
            ? own.Members.FirstOrDefault(member => member.Incarnation != 0 && other.Names(member.Id, member.Identity))
            : null;
}
