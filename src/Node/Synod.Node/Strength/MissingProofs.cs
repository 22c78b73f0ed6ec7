using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>Tells the operator which step of its proof a member lacks, and what to do.</summary>
internal static class MissingProofs
{
    private const string Unproved = "unproved";
    private const string CheckMember = "Check the load of the processor, and the log of this member.";

    /// <summary>The weaknesses of the members that run, as far as their own reports do not explain them.</summary>
    /// <param name="verdict">The verdict.</param>
    /// <param name="list">The members.</param>
    /// <param name="reported">The weaknesses that the members have reported.</param>
    public static IEnumerable<Weakness> Explain(
        MemberVerdict verdict, MemberList list, IReadOnlyList<Weakness> reported)
    {
        var stores = verdict.Stores.Select(static store => store.Text).ToList();
        var running = list.Members.Where(member => StrengthRules.ShouldVote(member) && verdict.Of(member.Id) is not null
            && !reported.Any(each => each.Member == member.ToString() && each.Cause == SilenceRules.Down)).ToList();
        // A member whose disk hangs stops reading its links, so they say nothing about the network.
        var compared = running.FindAll(member => verdict.Of(member.Id)!.Copies is [_, ..] copies
            && copies.All(static copy => copy.Missing != ProofStep.Journal));
        var voters = verdict.Linked(compared.Where(static member => member.IsVoter).Select(static member => member.Id));
        return running.SelectMany(member =>
            verdict.Of(member.Id)!.Copies.Count == 0 ? [OfSilence(member, stores)]
            : compared.Contains(member) && OfLinks(verdict, list, member, voters, stores) is { } link ? [link]
            : OfSteps(verdict, member, reported).Concat(OfSlowness(verdict, list, member)));
    }

    /// <summary>The same for the learners with a share of a store's content.</summary>
    public static IEnumerable<Weakness> OfShares(
        MemberVerdict verdict, MemberList list, string store, ContentReport content,
        IReadOnlyList<Weakness> reported) =>
        from member in list.Members
        where StrengthRules.IsLearnerWithShare(member, content)
        where !reported.Any(each => each.Member == member.ToString())
        let proof = verdict.OfHolder(member.Id)
        from name in verdict.Stores
        where name.Text == store && proof is not null && !verdict.HasShare(member.Id, name)
        let words = proof.Of(name) is { Works: true } && list.Find(proof.Links[0].From) is { } sender
            ? OfLink(proof.Links[0].Result, "from", sender)
            : OfStep(proof.Of(name)?.Missing)
        select new Weakness([store], member.ToString(), words.Cause, words.Problem, words.Remedy);

    /// <summary>A slow line also delays the steps of the stores, so it is named in their place.</summary>
    private static IEnumerable<Weakness> OfSlowness(MemberVerdict verdict, MemberList list, MemberEntry member)
    {
        var proof = verdict.Of(member.Id)!;
        var sender = list.Members.FirstOrDefault(
            peer => peer.IsVoter && proof.Links.Any(link => link.From == peer.Id && link.IsSlow));
        var stores = verdict.Stores
            .Where(store => sender is not null || proof.Of(store) is { Works: true, IsSlow: true })
            .Select(static store => store.Text).ToList();
        var step = sender is null ? "a step of a write" : $"a message of up to 16 KiB from {sender}";
        var part = sender is null ? "its processor and its disk" : "that line, and of this member's processor";
        if (stores.Count > 0)
        {
            yield return new Weakness(
                stores, member.ToString(), "slow", $"{step} takes too long for a spare",
                $"Check the speed and the load of {part}.");
        }
    }

    private static Weakness OfSilence(MemberEntry member, List<string> stores) => new(
        stores, member.ToString(), Unproved, "its heartbeats arrive, but it has not answered a probe in time",
        CheckMember);

    private static Weakness? OfLinks(
        MemberVerdict verdict, MemberList list, MemberEntry member, List<NodeId> voters, List<string> stores)
    {
        var missing =
            from peer in voters
            from link in new[] { (From: peer, To: member.Id, Way: "from"), (From: member.Id, To: peer, Way: "to") }
            where !verdict.Carries(link.From, link.To)
            select OfLink(verdict.Of(link.To)!.From(link.From), link.Way, list.Find(peer)!);
        return missing
            .Select(words => new Weakness(stores, member.ToString(), words.Cause, words.Problem, words.Remedy))
            .FirstOrDefault();
    }

    private static (string Cause, string Problem, string Remedy) OfLink(
        LinkResult? result, string way, MemberEntry peer) =>
        result switch
        {
            LinkResult.Backlog => (
                "incomplete", $"the line {way} {peer} has a backlog of more than two seconds", StrengthRules.Wait),
            LinkResult.Blocked => (
                "link_blocked", $"heartbeats pass, but a message of 16 KiB {way} {peer} has not arrived in two seconds",
                "Check the MTU between these members, for example with ping -M do -s 1472, and the speed and the "
                + "firewalls of that line."),
            _ => (SilenceRules.NoLink, $"it has no connection to {peer}, although both run", SilenceRules.CheckLink),
        };

    private static IEnumerable<Weakness> OfSteps(
        MemberVerdict verdict, MemberEntry member, IReadOnlyList<Weakness> reported) =>
        from store in verdict.Stores
        let copy = verdict.Of(member.Id)!.Of(store)
        where copy is not { Works: true }
        where !reported.Any(each => each.Member == member.ToString() && each.Stores.Contains(store.Text))
        group store.Text by OfStep(copy?.Missing) into same
        select new Weakness([.. same], member.ToString(), same.Key.Cause, same.Key.Problem, same.Key.Remedy);

    private static (string Cause, string Problem, string Remedy) OfStep(ProofStep? step) => step switch
    {
        ProofStep.Journal => (
            "disk_stalled", "its journal has not synced a write in two seconds", StrengthRules.CheckDisk),
        ProofStep.Files => (
            "disk_stalled", "it could not sync a file beside its data in two seconds", StrengthRules.CheckDisk),
        ProofStep.CatchUp => (
            "incomplete", "it has not applied the acknowledged writes in two seconds", StrengthRules.Wait),
        _ => (Unproved, "the store has not reacted to a probe in two seconds", CheckMember),
    };
}
