using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Decides who votes in a cluster whose instances come and go. It gives a vote before it takes one. See
/// docs/decisions/0042.
/// </summary>
internal static class Autopilot
{
    /// <summary>
    /// With fewer voters, an absent one is kept. Its return is the only way to survive another failure.
    /// </summary>
    private const int VotersForOneFailure = 3;

    /// <summary>In a list that is nearly full, absent learners make room for new instances early.</summary>
    private const int MembersForPatienceMax = Configuration.MembersMax * 3 / 4;

    /// <summary>
    /// A few lost frames can fail a proof, so a learner gets two more. A stopping voter gives up after ten seconds.
    /// </summary>
    private static readonly TimeSpan ProofGrace = Proof.StepTimeMax * 2.5;

    /// <summary>The next list, or null if nothing is to be done.</summary>
    public static MemberList? Next(MembershipView view)
    {
        if (view.Presence is not { } seen)
        {
            return null;
        }
        MemberEntry?[] steps = [Promotion(view, seen), Demotion(view, seen), Move(view, seen), Removal(view, seen)];
        return steps.OfType<MemberEntry>().Select(view.List.With).FirstOrDefault(view.Allows)
            ?? (Stranded(view, seen) is { } stranded ? view.List.Without(stranded) : null);
    }

    /// <summary>
    /// Whether the voters are as safe as they can become. A platform stops the next instance when a new one is ready,
    /// so that must wait until the vote of the last one is replaced in every store.
    /// </summary>
    public static bool HasSettled(MembershipView view)
    {
        var (seen, voters) = (view.Presence!, view.List.Voters);
        var absent = VotersOf(view).Where(m => !view.KeepingUp.Contains(m.Id)).ToList();
        return view.Stores.IsComplete(view.List) && !view.AreRegistersChanging && view.ChunkHolders is null
            && InAllGroups(view, group => group.List.Voters.Voters.SequenceEqual(voters.Voters))
            && (absent.Count == 0
                ? voters.IsVoter(seen.Self) || voters.Voters.Count >= seen.Options.Voters
                : voters.IsVoter(seen.Self) && !CanDropAbsent(view, seen)
                    && absent.TrueForAll(m => seen[m].Behind >= seen.Grace));
    }

    /// <summary>
    /// Whether no store needs this node any more. Each view has a leader in its own configuration, so a quorum of the
    /// new voters has entered it.
    /// </summary>
    public static bool HasTransferredVotes(MembershipView view)
    {
        var self = view.Presence!.Self;
        var mayHaveData = view.List.PreviousVoters?.IsVoter(self) == true
            || view.List.Find(self)?.Role == MemberRole.Leaving
            || (view.Presence.Options.HasOldChunks && view.ChunkHolders is not null);
        return !view.List.Voters.IsVoter(self) && !(mayHaveData && view.NeedsDiskOf(self))
            && InAllGroups(view, group => !group.List.Voters.IsVoter(self));
    }

    /// <summary>
    /// Whether a voter may stop with its vote. No learner could take it, and one absent voter of an odd number costs
    /// no more than its removal would.
    /// </summary>
    public static bool CanKeepVote(MembershipView view, NodeId member)
    {
        var (seen, voters) = (view.Presence!, view.List.Voters.Voters);
        var others = VotersOf(view).Where(m => m.Id != member).ToList();
        return voters.Contains(member) && voters.Count >= VotersForOneFailure && voters.Count % 2 == 1
            && !Successors(view, seen).Any() && !view.NeedsDiskOf(member)
            && others.TrueForAll(m => seen[m].Note is { IsStopping: false }) && CanGoOn(view)
            && InAllGroups(view, CanGoOn);

        bool CanGoOn(MembershipView log) =>
            log.List.Voters.Voters.SequenceEqual(voters) && others.TrueForAll(m => log.KeepingUp.Contains(m.Id));
    }

    /// <summary>Whether the whole cluster stops. A silent member may be the one that the platform keeps.</summary>
    public static bool AreAllStopping(MemberList list, PresenceView seen) => list.Members.All(m => seen[m].IsStopping);

    /// <summary>A learner fills a gap, or comes from a zone that has too few voters.</summary>
    private static MemberEntry? Promotion(MembershipView view, PresenceView seen)
    {
        var staying = VotersOf(view).Where(m => !seen[m].IsStopping && !IsGone(view, seen, m)).ToList();
        var zones = staying.ToLookup(m => seen[m].Zone);
        // A deployment stops the oldest instances first.
        var best = Successors(view, seen).Where(view.IsReady)
            .OrderBy(m => zones[seen[m].Zone].Count()).ThenByDescending(static m => m.Incarnation).FirstOrDefault();
        return best is not null && view.List.Voters.Voters.Count < MemberSet.MembersMax
            && (staying.Count < seen.Options.Voters || (staying.Count == seen.Options.Voters && IsCalm(view, seen)
                && zones[seen[best].Zone].Count() + 1 < zones.Max(static zone => zone.Count())))
            ? best with { Role = MemberRole.Voter }
            : null;
    }

    private static MemberEntry? Demotion(MembershipView view, PresenceView seen)
    {
        if (view.List.Members.All(m => seen[m].IsStopping || !view.KeepingUp.Contains(m.Id)))
        {
            return null; // An absent voter may be the one that the platform keeps.
        }
        var voters = VotersOf(view).ToList();
        var present = voters.ToLookup(m => view.KeepingUp.Contains(m.Id));
        var loser = present[false].Any()
            ? present[false].FirstOrDefault(m => IsGone(view, seen, m)
                && (CanDropAbsent(view, seen) || voters.Exists(other => seen[other].IsStopping)))
            : voters.Count <= seen.Options.Voters && AwaitsSuccessor(view, seen) ? null
            : voters.Exists(m => !seen[m].IsStopping) && voters.Find(m => seen[m].IsStopping) is { } stopping ? stopping
            : voters.Count > seen.Options.Voters && IsCalm(view, seen)
                ? voters.OrderByDescending(m => voters.Count(other => seen[other].Zone == seen[m].Zone))
                    .ThenBy(m => m.Id == seen.Self).ThenBy(static m => m.Incarnation).First()
                : null;
        // A former voter of registers misses deletions, and would bring the keys back with its next vote.
        var role = view.Stores.Stores.All(static store => store.HasLog) ? MemberRole.Learner : MemberRole.Leaving;
        return loser is null ? null : loser with { Role = role };
    }

    /// <summary>The member is connected, so its new address needs no further check.</summary>
    private static MemberEntry? Move(MembershipView view, PresenceView seen) => view.List.Members
        .Where(m => view.KeepingUp.Contains(m.Id) && seen[m].Note is { PeerUrl: [_, ..] url } && url != m.PeerUrl)
        .Select(m => m with { PeerUrl = seen[m].Note!.PeerUrl }).FirstOrDefault();

    private static MemberEntry? Removal(MembershipView view, PresenceView seen)
    {
        var patience = view.List.Members.Count > MembersForPatienceMax ? 2 * seen.Grace : seen.Options.ForgetAfter;
        return view.List.Members
            .Where(m => m.Role is MemberRole.Learner or MemberRole.Joining && seen[m].Silent >= patience)
            .Select(static m => m with { Role = MemberRole.Leaving }).FirstOrDefault();
    }

    /// <summary>
    /// A leaving member that runs while a vote is free, and stays in the list only for its chunks. The voters may never
    /// copy those, for example with a full disk. After its removal it joins again with them, and gets that vote.
    /// </summary>
    private static MemberEntry? Stranded(MembershipView view, PresenceView seen)
    {
        var isVoteFree = view.List.Voters.Voters.Count + Successors(view, seen).Count() < seen.Options.Voters;
        if (!isVoteFree || view.AreRegistersChanging)
        {
            return null;
        }
        return view.List.Members.FirstOrDefault(m => m.Role == MemberRole.Leaving
            && view.KeepingUp.Contains(m.Id) && seen[m].Note is { IsStopping: false }
            && seen[m].Stranded >= seen.Options.ReplaceAfter && view.HasLeftAllGroups(m) && !view.NeedsShareOf(m));
    }

    /// <summary>
    /// A voter that has stopped with its vote gets time to return, unless a successor has come. A voter that waits for
    /// its own end cannot wait for the whole delay.
    /// </summary>
    private static bool IsGone(MembershipView view, PresenceView seen, MemberEntry voter) =>
        (seen[voter].KeepsVote
            ? seen[voter].Behind >= seen.Options.ForgetAfter || view.List.Voters.Voters.Count % 2 == 0
            : seen[voter].Behind >= seen.Options.ReplaceAfter)
        || (seen[voter].Behind >= seen.Grace && VotersOf(view).Any(m => seen[m].IsStopping && !seen[m].KeepsVote));

    /// <summary>The learners that stay, and are ready or were a moment ago, as after each change of members.</summary>
    private static IEnumerable<MemberEntry> Successors(MembershipView view, PresenceView seen) =>
        view.List.Members.Where(m => m.Role == MemberRole.Learner && seen[m].Note is { IsStopping: false }
            && (view.IsReady(m) || seen[m].Behind < seen.Grace));

    /// <summary>
    /// The wait for a learner that lacks only its proof counts from the first stop. Otherwise each new leader and each
    /// further learner would prolong it.
    /// </summary>
    private static bool AwaitsSuccessor(MembershipView view, PresenceView seen) => Successors(view, seen).Any()
        || (VotersOf(view).All(m => seen[m].Stopping < ProofGrace) && Successors(view.WithoutVerdict(), seen).Any());

    private static bool InAllGroups(MembershipView view, Func<MembershipView, bool> holds) =>
        view.Groups.OfType<MembershipView>().Count(holds) >= view.Stores.Stores.Count(static store => store.HasLog);

    private static bool CanDropAbsent(MembershipView view, PresenceView seen) =>
        view.KeepingUp.Count(view.List.Voters.IsVoter) >= Math.Min(VotersForOneFailure, seen.Options.Voters);

    /// <summary>Whether all voters are there, stay, and have named their zones.</summary>
    private static bool IsCalm(MembershipView view, PresenceView seen) =>
        VotersOf(view).All(m => view.KeepingUp.Contains(m.Id) && seen[m].Note is { IsStopping: false });

    private static IEnumerable<MemberEntry> VotersOf(MembershipView view) =>
        view.List.Members.Where(static m => m.IsVoter);
}
