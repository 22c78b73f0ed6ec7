using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>One round in which this node asks the members for their proofs.</summary>
internal sealed class Survey(StoreContext context, Instant begunAt)
{
    /// <summary>A question or its answer is lost if the control lane reconnects.</summary>
    private static readonly TimeSpan RepeatEvery = TimeSpan.FromMilliseconds(500);

    /// <summary>The time of the probes, and that of a long round trip.</summary>
    private static readonly TimeSpan TimeMax = Proof.StepTimeMax + TimeSpan.FromMilliseconds(750);

    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly ulong _number = context.Machine.NextRandom();
    private readonly Dictionary<NodeId, Proof> _answers = [];
    private List<NodeId> _asked = [];
    private Instant _repeatAt;

    public void Take(ProofAnswer answer)
    {
        if (answer.Number == _number)
        {
            _answers[answer.Proof.Member] = answer.Proof;
        }
    }

    /// <param name="now">The time of the turn.</param>
    /// <param name="members">The members to cover. They can change during the round.</param>
    /// <param name="holders">
    /// See <see cref="MemberVerdict.Holders"/>. No member probes the links from them, because there can be many.
    /// </param>
    /// <returns>The verdict, once it is complete.</returns>
    public MemberVerdict? Turn(Instant now, List<NodeId> members, List<NodeId> holders)
    {
        var running = members.FindAll(context.Hears);
        var awaited = running.Concat(holders).Where(member => !HasAnswered(member, running)).ToList();
        if (awaited.Count == 0 || now - begunAt >= TimeMax)
        {
            List<StoreName> stores = [StoreName.Keys, .. context.Board.Catalogue.Stores];
            var proofs = running.ConvertAll(ProofOf);
            var voters = context.Board.List?.Voters.Voters ?? [];
            return new MemberVerdict(members, stores, proofs)
            {
                AskedAt = begunAt,
                DecidedAt = now,
                Holders = holders.ConvertAll(ProofOf),
                HeardByOthers = [.. voters.Except(running).Where(voter => IsHeardByAny(running, voter))],
            };
        }
        if (now >= _repeatAt || !running.SequenceEqual(_asked))
        {
            _asked = running;
            _repeatAt = now + RepeatEvery;
            awaited.ForEach(member => _links.Send(member, new ProofQuestion(_number, running)));
        }
        return null;
    }

    private Proof ProofOf(NodeId member) => _answers.GetValueOrDefault(member) ?? new Proof(member, [], []);

    private bool IsHeardByAny(List<NodeId> peers, NodeId voter) =>
        peers.Exists(peer => context.Links.Reports.FactsOf(peer) is { } facts && !facts.Unheard.Contains(voter));

    private bool HasAnswered(NodeId member, List<NodeId> running) => _answers.TryGetValue(member, out var proof)
        && running.TrueForAll(peer => peer == member || proof.From(peer) is not null);
}
