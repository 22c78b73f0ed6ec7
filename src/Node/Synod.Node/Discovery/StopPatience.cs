using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Discovery;

/// <summary>
/// Decides how long a stopping instance waits. Its timeout does not run while the voters copy its data, because the
/// platform may destroy its disk afterwards.
/// </summary>
internal sealed class StopPatience(Instant began, TimeSpan timeout)
{
    /// <summary>A copy never ends if a chunk is lost, and not every host limits the time of a stop.</summary>
    private static readonly TimeSpan CopyTimeMax = TimeSpan.FromHours(1);

    private TimeSpan _copiedFor;

    /// <summary>Whether the copy has outlasted the timeout.</summary>
    public bool IsProlonged => _copiedFor > timeout;

    public bool HasEnded(Instant now) => now - began - _copiedFor > timeout;

    /// <param name="now">The present time.</param>
    /// <param name="view">Null while the node knows no leader.</param>
    /// <param name="reportsOf">Returns the reports of a member; null if it does not answer.</param>
    public void Observe(Instant now, MembershipView? view, Func<NodeId, IReadOnlyList<CopyReport>?> reportsOf)
    {
        if (view?.Presence is not { } seen || !view.NeedsDiskOf(seen.Self) || now - began > CopyTimeMax)
        {
            return;
        }
        var voters = view.List.Voters.Voters;
        if (voters.Count(voter => reportsOf(voter)?.All(TakesData) == true) > voters.Count / 2)
        {
            _copiedFor = now - began;
        }
    }

    private static bool TakesData(CopyReport report) =>
        report is { IsDiskFull: false, Condition: not (StoreCondition.Stopped or StoreCondition.Absent) };
}
