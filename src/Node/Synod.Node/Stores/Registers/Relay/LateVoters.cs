using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Counts a voter as waiting while its heartbeats are late. Each of its commands would wait, and its own notice is
/// stuck on the same line.
/// </summary>
/// <remarks>The logs do not get these waits. Otherwise a far leader would step aside while no write waits.</remarks>
internal sealed class LateVoters(StoreContext context)
{
    /// <summary>The notice for that voter must leave before the queue of its line is much longer.</summary>
    private static readonly TimeSpan LateRoundTrip = TimeSpan.FromSeconds(1);

    /// <summary>The first round trips after a pause of either process are long too.</summary>
    private static readonly TimeSpan ConfirmedAfter = TimeSpan.FromSeconds(1);

    /// <summary>Since when a voter is late, and the count of its round trips. A dead one adds none.</summary>
    private readonly SortedList<NodeId, (Instant Since, long Measured)> _late = [];

    /// <summary>When a round trip has last confirmed that a voter is late.</summary>
    private readonly SortedList<NodeId, Instant> _confirmed = [];

    public void Look(Instant now, IReadOnlyList<NodeId> voters, IProofSource proofs)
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
                _confirmed[voter] = now;
            }
            if (IsLate(now, voter) && TrafficWatch.NeedsVerdict(now, _confirmed[voter], proofs))
            {
                proofs.Ask();
            }
        }
    }

    /// <summary>Returns the verdict with a wait for each late voter.</summary>
    public MemberVerdict AddTo(Instant now, MemberVerdict verdict) => verdict with
    {
        Waiting =
        [
            .. verdict.Waiting,
            .. from voter in _confirmed.Keys where IsLate(now, voter) select (voter, StoreName.Registers.Number),
        ],
    };

    private bool IsLate(Instant now, NodeId voter) =>
        _confirmed.TryGetValue(voter, out var at) && now - at < TrafficWatch.ReportHoldsFor;
}
