using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>A member that is connected with an empty data directory and asks to be admitted.</summary>
internal readonly record struct Applicant(NodeId Id, DataIdentity Identity, string Name);

/// <summary>What one node knows about the members of one log. Every decision on members follows from it.</summary>
/// <param name="List">The list of the configuration that the node's log has reached.</param>
/// <param name="KeepingUp">The members that could vote now, the node itself included.</param>
internal sealed record MembershipView(MemberList List, IReadOnlyList<NodeId> KeepingUp)
{
    public IReadOnlyList<Applicant> Applicants { get; init; } = [];

    /// <summary>In group 0: the views of the node's other groups; null after long without a leader.</summary>
    public IReadOnlyList<MembershipView?> Groups { get; init; } = [];

    /// <summary>In group 0: the current lists of those groups; null if no member reports one.</summary>
    public IReadOnlyList<MemberList?> GroupLists { get; init; } = [];

    /// <summary>In group 0: the other stores of the cluster.</summary>
    public StoreCatalogue Stores { get; init; } = StoreCatalogue.Empty;

    /// <summary>In group 0: the registers still need the previous voters, so the voters must not change.</summary>
    public bool AreRegistersChanging { get; init; }

    /// <summary>In group 0: the voters that are known to have all chunks; null if that is a majority.</summary>
    public IReadOnlyList<NodeId>? ChunkHolders { get; init; }

    /// <summary>While there are <see cref="ChunkHolders"/>: the peers whose heartbeats have ended.</summary>
    public IReadOnlyList<NodeId> Silent { get; init; } = [];

    /// <summary>In group 0: what this node's object store says under this list, or null.</summary>
    public ContentPlacement? Content { get; init; }

    /// <summary>In other groups: the list of group 0, which they follow.</summary>
    public MemberList? Target { get; init; }

    /// <summary>In group 0: what the autopilot knows; null if the members change only on request.</summary>
    public PresenceView? Presence { get; init; }

    /// <summary>In group 0: see <see cref="ChangeGate.HeldAt"/>.</summary>
    public MemberVerdict? Verdict { get; init; }

    /// <summary>For a change that gets fresh proofs of its own, so that no earlier failure refuses it.</summary>
    public MembershipView WithoutVerdict() => this with { Verdict = null };

    /// <summary>
    /// Whether a learner runs all stores, could vote in all logs that have a leader, and has not just failed its proof.
    /// </summary>
    public bool IsReady(MemberEntry member) =>
        KeepingUp.Contains(member.Id) && !Stores.IsLackedBy(member.Id)
        && Groups.All(group => group?.KeepingUp.Contains(member.Id) != false)
        && (Verdict?.Of(member.Id) is null || Verdict.CanJoin(member.Id, List.Voters.Voters));

    /// <summary>Whether the other voters that keep up are a majority of so many voters.</summary>
    public bool HasQuorumWithout(MemberEntry member, int voters) =>
        List.Members.Count(m => m.IsVoter && m.Id != member.Id && KeepingUp.Contains(m.Id)) > voters / 2;

    /// <summary>Whether the log could continue if this member lost its vote.</summary>
    public bool CanSpare(MemberEntry member) =>
        !member.IsVoter || HasQuorumWithout(member, List.Voters.Voters.Count - 1);

    /// <summary>
    /// Whether the stores without a log may still need the disk of a member. A majority of the other voters must have
    /// all chunks. For a member that is down, half is enough: it gives no copy, and its successor may need its address.
    /// </summary>
    public bool NeedsDiskOf(NodeId member)
    {
        var others = List.Voters.Voters.Count(voter => voter != member);
        var holdersMin = Silent.Contains(member) ? (others + 1) / 2 : (others / 2) + 1;
        return AreRegistersChanging || ChunkHolders?.Count(holder => holder != member) < holdersMin;
    }

    /// <summary>In group 0: whether every other group is known to have dropped a member.</summary>
    public bool HasLeftAllGroups(MemberEntry member) =>
        GroupLists.All(list => list is not null && list.Find(member.Id) is null);

    /// <summary>Whether a removed member may have placed chunks that are still needed.</summary>
    public bool NeedsShareOf(MemberEntry member) =>
        List.ContentCopies != 0 && member.Incarnation != 0 && Content?.Released.Contains(member.Id) != true;

    /// <summary>
    /// Whether the leader may propose a list. Another node may have made it seconds ago, before a voter failed.
    /// </summary>
    public bool Allows(MemberList next) =>
        next.Origin == List.Origin && (next.Voters.Number == List.Voters.Number
            || (!AreRegistersChanging && KeepingUp.Count(next.Voters.IsVoter) > next.Voters.Voters.Count / 2
                && !(AddsVoter(next) && Verdict?.AwaitsCopies(List.Voters.Voters) == true)));

    public bool AddsVoter(MemberList next) => next.Voters.Voters.Count > List.Voters.Voters.Count;
}
