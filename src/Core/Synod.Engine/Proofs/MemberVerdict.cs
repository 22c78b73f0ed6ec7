using Synod.Engine.Lifecycle;
using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>
/// Decides from their proofs which members can do the work (decision 0116). It never decides a vote of Paxos.
/// </summary>
/// <param name="Members">The members that it covers: the voters, and those that may soon vote.</param>
/// <param name="Stores">The keys, and all other stores that can have data.</param>
/// <param name="Proofs">One for each member that this node hears. It is empty if that member has not answered.</param>
internal sealed record MemberVerdict(
    IReadOnlyList<NodeId> Members, IReadOnlyList<StoreName> Stores, IReadOnlyList<Proof> Proofs)
{
    /// <summary>A proof can be a second older than its question, and guarantee 4 allows seven seconds.</summary>
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(6);

    /// <summary>When this node has asked the members.</summary>
    public Instant AskedAt { get; init; }

    /// <summary>When all had answered, or their time was over.</summary>
    public Instant DecidedAt { get; init; }

    /// <summary>The voters that this node does not hear, although a peer does. They are not down.</summary>
    public IReadOnlyList<NodeId> HeardByOthers { get; init; } = [];

    /// <summary>The members that have just reported that the writes of their clients wait, by store.</summary>
    public IReadOnlyList<(NodeId Member, uint Store)> Waiting { get; init; } = [];

    /// <summary>The proofs of further learners, which are asked only because they can hold placed chunks.</summary>
    public IReadOnlyList<Proof> Holders { get; init; } = [];

    public bool HoldsAt(Instant now) => now - AskedAt < HoldsFor;

    /// <summary>Returns null for a member that this node does not hear.</summary>
    public Proof? Of(NodeId member) => Proofs.FirstOrDefault(proof => proof.Member == member);

    /// <summary>Like <see cref="Of"/>, and also for the <see cref="Holders"/>.</summary>
    public Proof? OfHolder(NodeId member) => Of(member) ?? Holders.FirstOrDefault(proof => proof.Member == member);

    /// <summary>Whether the placed content on a member counts. A slow or full disk still has its copies.</summary>
    public bool HasShare(NodeId member, StoreName store) =>
        OfHolder(member) is { } proof && proof.Of(store) is { Works: true }
        && (proof.Links.Count == 0 || proof.Links.Any(static link => link.Result == LinkResult.Proved));

    /// <summary>Those of the members that can quickly take the writes of all stores, also from each other.</summary>
    public List<NodeId> Able(IEnumerable<NodeId> members) =>
        Linked(members.Where(member => Stores.All(store => IsQuick(member, store))), CarriesQuickly);

    /// <summary>Those of the members that can quickly take the writes of one store, also from each other.</summary>
    public List<NodeId> Able(IEnumerable<NodeId> members, StoreName store) =>
        Linked(members.Where(member => IsQuick(member, store)), CarriesQuickly);

    /// <summary>
    /// Leaves out members until all links between the others are proved, because any of them can be the next leader.
    /// The member with the most missing links goes first, and a receiver before its sender.
    /// </summary>
    public List<NodeId> Linked(IEnumerable<NodeId> members) => Linked(members, Carries);

    /// <summary>
    /// Whether the reads of a member wait because of a load on all: each voter works, requests wait, and no majority is
    /// quick. Its clients would gain nothing elsewhere.
    /// </summary>
    public bool SharesOverload(NodeId member, IReadOnlyList<NodeId> voters) =>
        CopyOf(member, StoreName.Keys) is { Missing: ProofStep.CatchUp } && Waiting.Count > 0
        && voters.All(voter => CopyOf(voter, StoreName.Keys) is { HasOwnSteps: true })
        && Able(voters, StoreName.Keys).Count <= voters.Count / 2;

    public CopyProof? CopyOf(NodeId member, uint store) =>
        Of(member)?.Copies.FirstOrDefault(copy => copy.Store == store);

    public bool Carries(NodeId from, NodeId to) => from == to || Of(to)?.From(from) == LinkResult.Proved;

    public bool CarriesQuickly(NodeId from, NodeId to) =>
        Carries(from, to) && Of(to)?.Links.Any(link => link.From == from && link.IsSlow) != true;

    /// <summary>
    /// Whether a member could be part of a majority if it had a vote. A store counts only if the voters have proved it
    /// themselves. Otherwise one broken store would prevent the replacement of a member in all others.
    /// </summary>
    public bool CanJoin(NodeId member, IReadOnlyList<NodeId> voters) =>
        voters.Count(voter => Carries(voter, member) && Carries(member, voter)) >= (voters.Count + 1) / 2
        && Stores.All(store => CopyOf(member, store) is { Works: true }
            || !HasMajority(voters, store, static copy => copy.Works));

    /// <summary>
    /// Whether a further vote must wait for copies that are being filled. Otherwise all complete copies of a store
    /// could lie on a minority of the voters. A copy that takes no writes may never be complete, so none waits for it.
    /// </summary>
    public bool AwaitsCopies(IReadOnlyList<NodeId> voters) => Stores.Any(store =>
    {
        var copies = voters.Select(voter => CopyOf(voter, store)).OfType<CopyProof>().ToList();
        var complete = copies.Count(static copy => copy.IsComplete);
        return complete > 0 && complete <= voters.Count / 2
            && copies.Exists(static copy => copy is { Condition: StoreCondition.Incomplete, TakesWrites: true });
    });

    /// <summary>
    /// Whether the remaining voters have and serve every store that a member takes with it. A member that is down takes
    /// none, so it can always be replaced.
    /// </summary>
    public bool CanRemove(NodeId member, IReadOnlyList<NodeId> remaining)
    {
        var isDown = Of(member) is null && !HeardByOthers.Contains(member);
        var staying = this with { Proofs = [.. Proofs.Where(static proof => !proof.MayStop)] };
        return isDown || Stores.All(store => CopyOf(member, store) switch
        {
            { Runs: false } => true,
            // Otherwise members with full disks could not be replaced by larger ones.
            { IsDiskFull: true } => staying.HasMajority(remaining, store, static copy => copy.IsComplete && copy.Works),
            _ => staying.HasMajority(remaining, store, static copy => copy.IsComplete && copy.TakesWrites),
        });
    }

    private static List<NodeId> Linked(IEnumerable<NodeId> members, Func<NodeId, NodeId, bool> carries)
    {
        var linked = members.Order().ToList();
        while (linked.Exists(member => MissingTo(member) > 0))
        {
            linked.Remove(linked.MaxBy(member => (MissingTo(member) + MissingFrom(member), MissingTo(member))));
        }
        return linked;

        int MissingTo(NodeId receiver) => linked.Count(sender => !carries(sender, receiver));

        int MissingFrom(NodeId sender) => linked.Count(receiver => !carries(sender, receiver));
    }

    private CopyProof? CopyOf(NodeId member, StoreName store) => Of(member)?.Of(store);

    private bool IsQuick(NodeId member, StoreName store) =>
        CopyOf(member, store) is { TakesWrites: true, IsSlow: false } && !Of(member)!.MayStop;

    private bool HasMajority(IReadOnlyList<NodeId> voters, StoreName store, Func<CopyProof, bool> counts) =>
        Linked(voters.Where(voter => CopyOf(voter, store) is { } copy && counts(copy))).Count > voters.Count / 2;
}
