using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>The next list, or the reason why there is none.</summary>
internal readonly record struct ChangeVerdict(MemberList? Next, MemberRefusal Refusal)
{
    public static implicit operator ChangeVerdict(MemberList next) => new(next, default);

    public static implicit operator ChangeVerdict(MemberRefusal refusal) => new(null, refusal);
}

/// <summary>Decides on the changes that operators ask for. No accepted change costs the cluster its quorum.</summary>
internal static class MemberChangeRules
{
    public static ChangeVerdict Judge(MembershipView view, MemberChange change) => change switch
    {
        RemoveMember remove when Find(view, remove.PublicId) is { } member => Remove(view, member),
        AddMember add => Add(view.List, add),
        EnrolMember enrol => Enrol(view.List, enrol),
        PromoteMember promote when Find(view, promote.PublicId) is { } member => Promote(view, member),
        MoveMember move when Find(view, move.PublicId) is { } member => Move(view, member, move.PeerUrl),
        _ => MemberRefusal.NotFound,
    };

    private static ChangeVerdict Add(MemberList list, AddMember add)
    {
        if (AddressConflict(list, NodeId.None, add.PeerUrl) is { } conflict)
        {
            return conflict;
        }
        if (add.Name.Length > 0 && list.Members.FirstOrDefault(m => m.Name == add.Name) is { } namesake)
        {
            return namesake.Role == MemberRole.Leaving ? MemberRefusal.ChangeInProgress : MemberRefusal.NameExists;
        }
        // Each of these members can become a voter.
        return list.Members.Count >= MemberSet.MembersMax
            ? MemberRefusal.TooManyMembers
            : list.With(
                list.NewMember(add.Name, add.PeerUrl, add.StaysLearner ? MemberRole.Learner : MemberRole.Joining));
    }

    /// <summary>Platforms use the names and addresses of dead instances again, so neither is a conflict.</summary>
    private static ChangeVerdict Enrol(MemberList list, EnrolMember enrol)
    {
        if (list.Members.Any(m => m.Identity == enrol.Identity))
        {
            return MemberRefusal.NameExists;
        }
        if (list.Members.Count >= Configuration.MembersMax)
        {
            return MemberRefusal.TooManyMembers;
        }
        var name = MemberEntry.Distinct(enrol.Name, list.Members.Select(static m => m.Name));
        return list.With(list.NewMember(name, enrol.PeerUrl, MemberRole.Learner) with
        {
            Incarnation = checked((uint)list.Number + 1),
            Identity = enrol.Identity,
        });
    }

    private static ChangeVerdict Promote(MembershipView view, MemberEntry member) =>
        member.IsVoter ? MemberRefusal.NotLearner
        : view.List.Voters.Voters.Count == MemberSet.MembersMax ? MemberRefusal.TooManyMembers
        : !view.IsReady(member) ? MemberRefusal.LearnerNotReady
        : view.AreRegistersChanging ? MemberRefusal.ChangeInProgress
        : view.List.With(member with { Role = MemberRole.Voter });

    /// <summary>It waits for the chunks, because an operator may switch the machine off right afterwards.</summary>
    private static ChangeVerdict Remove(MembershipView view, MemberEntry member) =>
        !view.CanSpare(member) ? MemberRefusal.QuorumNeedsMember
        : member.IsVoter && view.NeedsDiskOf(member.Id) ? MemberRefusal.ChangeInProgress
        : view.List.With(member with { Role = MemberRole.Leaving });

    private static ChangeVerdict Move(MembershipView view, MemberEntry member, string peerUrl)
    {
        // The new address may be wrong. The other voters must be able to correct it.
        var voters = view.List.Voters.Voters.Count;
        return AddressConflict(view.List, member.Id, peerUrl) is { } conflict ? conflict
            : voters > 1 && !view.HasQuorumWithout(member, voters) ? MemberRefusal.QuorumNeedsMember
            : view.List.With(member with { PeerUrl = peerUrl });
    }

    private static MemberRefusal? AddressConflict(MemberList list, NodeId id, string peerUrl) =>
        list.Members.FirstOrDefault(m => m.Id != id && m.PeerUrl == peerUrl)?.Role switch
        {
            null => null,
            MemberRole.Leaving => MemberRefusal.ChangeInProgress,
            _ => MemberRefusal.PeerUrlExists,
        };

    private static MemberEntry? Find(MembershipView view, ulong publicId) =>
        view.List.Members.FirstOrDefault(m => m.PublicId == publicId && m.Role != MemberRole.Leaving);
}
