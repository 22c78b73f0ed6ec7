using System.Globalization;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Node.Strength;

/// <summary>
/// Reports the copies of a member as incomplete while the writes of a voter wait for the line to it. If another member
/// stopped now, all writes would wait for that line (decision 0069). The member stays ready, because it still serves.
/// </summary>
internal static class LineBacklog
{
    /// <summary>A shorter wait is normal for a long value, and clients bear it.</summary>
    private static readonly TimeSpan ReportedFrom = TimeSpan.FromSeconds(2);

    /// <param name="reports">The reports of this member. Those with another problem stay as they are.</param>
    /// <param name="list">The members, or null.</param>
    /// <param name="backlogFrom">Returns how long the writes of a member wait before they reach this one.</param>
    public static List<CopyReport> AddTo(
        IEnumerable<CopyReport> reports, MemberList? list, Func<NodeId, TimeSpan> backlogFrom)
    {
        var sender = list?.Members.Where(static member => member.IsVoter).MaxBy(voter => backlogFrom(voter.Id));
        if (sender is null || backlogFrom(sender.Id) is var backlog && backlog < ReportedFrom)
        {
            return [.. reports];
        }
        var problem = string.Create(
            CultureInfo.InvariantCulture, $"the line from {sender} has a backlog of {backlog.TotalSeconds:f0} s");
        return
        [
            .. reports.Select(report =>
                report.IsSound ? report with { Condition = StoreCondition.Incomplete, Problem = problem } : report),
        ];
    }
}
