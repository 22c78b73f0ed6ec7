using Synod.Engine.Membership;
using Synod.Storage.Identity;

namespace Synod.Engine.Lifecycle;

/// <summary>Decides whether a running cluster has a place for a data directory that is new or damaged.</summary>
/// <param name="name">The name in the node's settings.</param>
/// <param name="peerUrl">The address in its settings.</param>
internal sealed class JoinRules(string name, string peerUrl)
{
    /// <summary>Whether the stored member list names another directory for this member.</summary>
    public static bool IsReplaced(DirectoryRecord? record) => record is { Active: true }
        && MemberListCodec.Read(record.MemberList)?.Find(record.Node) is { } own
        && (own.Incarnation != record.Incarnation || own.Identity != record.Identity);

    /// <summary>
    /// Whether a repair moves the further groups aside with the keys. Under a member list that is foreign or outdated,
    /// the node can have founded a group that exists already.
    /// </summary>
    public static bool DiscardsGroups(DirectoryRecord? record, Exception damage) =>
        IsReplaced(record) || damage is DirectoryRefusedException { IsOldCopy: true };

    /// <summary>The record of a directory that asks this cluster for admission, and never founds one.</summary>
    public static DirectoryRecord AsJoiner(DirectoryRecord record, MemberList list) =>
        record with { Incarnation = 0, MemberList = MemberListCodec.Write(list) };

    /// <summary>
    /// Whether a start waits for a call. The only member has none to ask whether its directory is an old copy, from
    /// before its cluster grew.
    /// </summary>
    public static bool AwaitsLaterMembers(MemberList? own) => own is { Members.Count: 1 };

    /// <summary>Whether a caller's list names the members that such a node must ask.</summary>
    public static bool IsLater(MemberList heard, MemberList? own) =>
        heard.Origin == own?.Origin && heard.Number > own.Number;

    /// <summary>This node's entry in a list, or null.</summary>
    /// <param name="list">The list.</param>
    /// <param name="former">The record of the damaged directory; null to find the entry by the address.</param>
    public MemberEntry? OwnEntry(MemberList list, DirectoryRecord? former) =>
        former is null ? list.Members.FirstOrDefault(m => m.PeerUrl == peerUrl)
        : former.ClusterId == list.ClusterId ? list.Find(former.Node)
        : null;

    /// <summary>Why the node cannot take its place in the cluster of a report; null if it can.</summary>
    /// <param name="report">The report of a member.</param>
    /// <param name="own">See <see cref="OwnEntry"/>.</param>
    /// <param name="needsQuorum">Whether a journal would be moved aside. It may be the best copy left.</param>
    public string? Objection(ClusterReport report, MemberEntry? own, bool needsQuorum) =>
        report.List.Members.FirstOrDefault(m => m.Name == name && m != own) is { } namesake
            ? $"it has another member named {name}, at {namesake.PeerUrl}. Choose another --name, or move "
                + $"that member with synod member update {name} {peerUrl}"
        : own is null or { Role: MemberRole.Leaving }
            ? $"it has no such member. Run synod member add {name} {peerUrl}"
        : own.Name.Length > 0 && own.Name != name ? $"the member at {own.PeerUrl} is named {own.Name}"
        : needsQuorum && !report.HasQuorumWithout(own.Id) ? "it has no quorum"
        : null;

    /// <summary>Why a founder stops. It cannot tell whether its own directory is the wrong one.</summary>
    internal static string UnknownDirectoryText(string peer) =>
        $"member {peer} has another data directory on record for this member: this one was restored, or comes from "
        + $"another cluster. If you are restoring the cluster, stop {peer}, restore it too, and start this node again. "
        + $"Only if the cluster of {peer} is the right one, empty this directory, and its members refill it";

    /// <summary>
    /// Whether a new or damaged directory joins the cluster of a caller. With another id than the settings give, the
    /// caller needs a quorum, because it could be the last member of a cluster that was given up. A directory with a
    /// list follows only its own cluster, because the one from before a restore or recovery can still call.
    /// </summary>
    internal bool Follows(ClusterReport caller, DirectoryRecord? former, ulong clusterId, bool needsQuorum)
    {
        if (MemberListCodec.Read(former?.MemberList ?? default) is { } own && own.Origin != caller.List.Origin)
        {
            return false;
        }
        var isForeign = caller.List.ClusterId != clusterId;
        return Objection(caller, OwnEntry(caller.List, former), needsQuorum || isForeign) is null;
    }
}
