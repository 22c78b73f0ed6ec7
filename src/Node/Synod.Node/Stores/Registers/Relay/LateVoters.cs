using Synod.Engine.Lifecycle;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Counts a voter as waiting while its heartbeats are late. Each of its commands would wait, and its own notice is
/// stuck on the same line.
/// </summary>
internal sealed class LateVoters(StoreContext context)
{
    private static readonly TimeSpan LateRoundTrip = TimeSpan.FromSeconds(3);

    /// <summary>The first round trips after a pause of either process are long too.</summary>
    private static readonly TimeSpan ConfirmedAfter = TimeSpan.FromSeconds(1);

    /// <summary>Since when a voter is late, and the count of its round trips. A dead one adds none.</summary>
    private readonly SortedList<NodeId, (Instant Since, long Measured)> _late = [];

    public void Look(Instant now, IReadOnlyList<NodeId> voters)
    {
        var node = context.Keys.Node;
        foreach (var voter in voters)
        {
            var measured = node.RoundTripsMeasured(voter);
            if (node.RoundTripOf(voter) < LateRoundTrip)
            {
                _late.Remove(voter);
            }
            else if (!_late.TryGetValue(voter, out var late))
            {
                _late[voter] = (now, measured);
            }
            else if (measured != late.Measured && now - late.Since >= ConfirmedAfter)
            {
                _late[voter] = (late.Since, measured);
                context.Links.Proofs.Waits[(voter, StoreName.Registers.Number)] = now;
            }
        }
    }
}
