using System.Collections.Immutable;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>Knows since when a voter is silent here, and whether a peer hears it. Any thread may read it.</summary>
internal sealed class SilentVoters(StoreContext context)
{
    private volatile ImmutableDictionary<NodeId, Instant> _since = [];

    public IEnumerable<NodeId> Now => Voters.Where(voter => !context.Hears(voter));

    private IReadOnlyList<NodeId> Voters => context.Board.List?.Voters.Voters ?? [];

    /// <summary>A peer must notice the end of a voter, and then report it.</summary>
    private TimeSpan ReportedAfter => context.Settings.ElectionTimeout + ReportLinks.HoldsFor;

    /// <summary>Call it with each round of reports.</summary>
    public void Look() => _since = Now.ToImmutableDictionary(
        static voter => voter, voter => _since.GetValueOrDefault(voter, context.Machine.Now));

    public bool IsHeardByPeer(NodeId voter) =>
        _since.TryGetValue(voter, out var since) && context.Machine.Now - since >= ReportedAfter
        && Voters.Any(peer =>
            context.Hears(peer) && context.Links.Reports.FactsOf(peer) is { } facts && !facts.Unheard.Contains(voter));
}
