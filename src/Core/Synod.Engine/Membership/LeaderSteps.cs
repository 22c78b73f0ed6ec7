namespace Synod.Engine.Membership;

/// <summary>
/// Decides on the changes that a leader makes without an operator. Each one adds or removes at most one voter, so the
/// majorities of successive configurations intersect.
/// </summary>
internal static class LeaderSteps
{
    /// <summary>The next list, or null if nothing is to be done.</summary>
    public static MemberList? Next(MembershipView view) =>
        Admit(view) ?? (view.Target is { } target
            ? Follow(view, target)
            : Complete(view) ?? Autopilot.Next(view) ?? SetCopies(view));

    private static MemberList? SetCopies(MembershipView view) =>
        view.Content?.WantedCopies is { } copies ? view.List.WithContentCopies(copies) : null;

    /// <summary>
    /// Gives an empty data directory a new incarnation. A voter loses its vote by the same decree, because it has
    /// lost its promises.
    /// </summary>
    private static MemberList? Admit(MembershipView view)
    {
        foreach (var (id, identity, name) in view.Applicants)
        {
            if (view.List.Find(id) is { Role: not MemberRole.Leaving } member && member.Identity != identity
                && view.CanSpare(member) && !(member.IsVoter && view.AreRegistersChanging))
            {
                return view.List.With(member with
                {
                    Name = name.Length > 0 ? name : member.Name,
                    Role = member.IsVoter ? MemberRole.Joining : member.Role,
                    Incarnation = checked((uint)view.List.Number + 1),
                    Identity = identity,
                });
            }
        }
        return null;
    }

    /// <summary>In group 0: promotes a joining member, or drops a leaving one.</summary>
    private static MemberList? Complete(MembershipView view) => view.AreRegistersChanging ? null : view.List.Members
        .Select(member => member.Role switch
        {
            MemberRole.Joining when view.IsReady(member) => view.List.With(member with { Role = MemberRole.Voter }),
            MemberRole.Leaving when !view.NeedsDiskOf(member.Id) && !view.NeedsShareOf(member)
                && view.HasLeftAllGroups(member) => view.List.Without(member),
            _ => null,
        })
        .FirstOrDefault(next => next is not null && view.Allows(next));

    /// <summary>In other groups: takes one step towards the members of group 0. Members join before others leave.</summary>
    public static MemberList? Follow(MembershipView view, MemberList target)
    {
        if (target.Number < view.List.Followed)
        {
            return null; // Group 0 is behind on this node. Its list would undo changes.
        }
        var list = view.List with { Followed = target.Number };
        var wanted = target.Members.Where(static m => m.Role != MemberRole.Leaving && m.Incarnation != 0).ToList();
        foreach (var model in wanted)
        {
            switch (list.Find(model.Id))
            {
                case null when list.Members.Count < Paxos.Configuration.MembersMax:
                    return list.With(model with { Role = MemberRole.Joining, Incarnation = 0, Identity = default });
                case { Role: MemberRole.Joining } member when model.IsVoter && view.IsReady(member):
                    return list.With(member with { Role = MemberRole.Voter });
            }
        }
        // Otherwise a group that copies slowly would lose one copy of its data with each replaced member.
        var hasSpareVoter = list.Voters.Voters.Count > target.Voters.Voters.Count;
        if (hasSpareVoter && list.Members.FirstOrDefault(
            m => m.IsVoter && target.Find(m.Id)?.Role == MemberRole.Learner && view.CanSpare(m)) is { } demoted)
        {
            return list.With(demoted with { Role = MemberRole.Joining });
        }
        var surplus = list.Members.FirstOrDefault(
            m => m.Id <= target.HighestId && target.Find(m.Id)?.Role is null or MemberRole.Leaving
                && (hasSpareVoter || !m.IsVoter) && view.CanSpare(m));
        return surplus is null ? null
            : surplus.IsVoter ? list.With(surplus with { Role = MemberRole.Leaving })
            : list.Without(surplus);
    }
}
