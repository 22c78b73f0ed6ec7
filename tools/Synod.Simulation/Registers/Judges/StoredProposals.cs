using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Simulation.Judges;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulation.Registers.Judges;

/// <summary>The value of a ballot, and the acceptors that have ever had it on their medium.</summary>
internal sealed record StoredProposal(string Key, Ballot Ballot, ReadOnlyMemory<byte> Value, ulong Configuration)
{
    public ContentHead Head { get; } = ContentHead.TryRead(Value.Span, out var head) ? head : default;

    public ReadOnlyMemory<byte> Payload => Value[Head.Transactions.End..];

    public HashSet<NodeId> Holders { get; } = [];

    /// <summary>The holders that have synced it as running nodes. A recovery can discard a torn write.</summary>
    public HashSet<NodeId> CertainHolders { get; } = [];

    public override string ToString() => $"version {Head.Version} of {Key} under {Ballot}";
}

/// <summary>All proposals that any journal has stored. The judges learn from it what is chosen.</summary>
internal sealed class StoredProposals(RegisterMembers members)
{
    private readonly Dictionary<string, SortedList<Ballot, StoredProposal>> _all = [];
    private readonly SortedDictionary<string, StoredProposal> _chosen = new(StringComparer.Ordinal);

    /// <summary>For each key, the highest proposal that is certainly chosen.</summary>
    public IReadOnlyDictionary<string, StoredProposal> Chosen => _chosen;

    public StoredProposal? Find(string key, Ballot ballot) => _all.GetValueOrDefault(key)?.GetValueOrDefault(ballot);

    /// <summary>The proposals of a key from a ballot on, the highest first.</summary>
    public IEnumerable<StoredProposal> From(string key, Ballot least)
    {
        var proposals = _all.GetValueOrDefault(key)?.Values ?? [];
        for (var i = proposals.Count - 1; i >= 0 && proposals[i].Ballot >= least; i--)
        {
            yield return proposals[i];
        }
    }

    /// <summary>A minority of the members can be a quorum of later ones.</summary>
    public bool MayBeChosen(StoredProposal proposal) =>
        members.All.Any(each => each.Number >= proposal.Configuration && each.IsChosenBy(proposal.Holders));

    public void Add(RegisterMachine holder, StoredProposal accepted)
    {
        if (Find(accepted.Key, accepted.Ballot) is not { } proposal)
        {
            proposal = accepted;
            _all.TryAdd(proposal.Key, []);
            _all[proposal.Key].Add(proposal.Ballot, proposal);
        }
        proposal.Holders.Add(holder.Id);
        if (holder.Process is { IsRunning: true })
        {
            proposal.CertainHolders.Add(holder.Id);
        }
        if (proposal.Ballot > (_chosen.GetValueOrDefault(proposal.Key)?.Ballot ?? Ballot.None)
            && members.Numbered(proposal.Configuration).IsChosenBy(proposal.CertainHolders))
        {
            _chosen[proposal.Key] = proposal;
        }
    }
}
