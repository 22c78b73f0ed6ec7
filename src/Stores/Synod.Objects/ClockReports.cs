using Synod.Paxos;

namespace Synod.Objects;

/// <summary>What the members have told their leader about their clocks.</summary>
internal sealed class ClockReports
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<uint, (Instant At, DateTime Time)> _reports = [];

    /// <summary>Takes the time of a member.</summary>
    /// <returns>
    /// The latest time that the clocks of a majority have reached, so that no minority can move it into the future.
    /// Null if too few voters have reported.
    /// </returns>
    public DateTime? Take(Instant now, NodeId member, DateTime time, IReadOnlyList<NodeId> voters)
    {
        ArgumentNullException.ThrowIfNull(voters);
        if (voters.Contains(member) && time < DateTime.MaxValue - AgeMax)
        {
            _reports[member.Number] = (now, time);
        }
        return _reports.Where(each => voters.Contains(new NodeId(each.Key)) && now - each.Value.At < AgeMax)
            .Select(each => (DateTime?)each.Value.Time + (now - each.Value.At))
            .OrderDescending().ElementAtOrDefault(voters.Count / 2);
    }
}
