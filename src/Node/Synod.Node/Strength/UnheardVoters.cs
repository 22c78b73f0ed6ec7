using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>
/// The voters whose heartbeats have not arrived for a while. One thread takes the samples, and any thread may read.
/// </summary>
internal sealed class UnheardVoters
{
    /// <summary>A member that has just started needs a moment to connect to all others.</summary>
    private static readonly TimeSpan CountsAfter = TimeSpan.FromSeconds(2);

    private Dictionary<NodeId, Instant> _since = [];
    private volatile NodeId[] _lasting = [];

    public IReadOnlyList<NodeId> Lasting => _lasting;

    public void Take(Instant now, IReadOnlyList<NodeId> unheard)
    {
        _since = unheard.ToDictionary(static voter => voter, voter => _since.GetValueOrDefault(voter, now));
        _lasting = [.. unheard.Where(voter => now - _since[voter] >= CountsAfter)];
    }
}
