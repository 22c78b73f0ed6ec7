using System.Globalization;

namespace Synod.Node.Checkup;

/// <summary>Decides whose wall clock is wrong.</summary>
internal static class ClockRules
{
    /// <summary>The limit of etcd.</summary>
    public static readonly TimeSpan DifferenceMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How far each known clock is ahead of the median. So all members name the same one, also the member whose own
    /// clock is wrong. Of two medians, the one nearer to the own clock counts.
    /// </summary>
    public static List<(string Member, TimeSpan Ahead)> Differences(IReadOnlyList<CheckedMember> members)
    {
        var known = members.Where(static member => member.ClockOffset is not null)
            .Select(static member => (member.Name, Offset: member.ClockOffset!.Value)).ToList();
        if (known.Count == 0)
        {
            return [];
        }
        var (lower, upper) = MediansOf(known.Select(static each => each.Offset));
        var median = lower.Duration() < upper.Duration() ? lower : upper;
        return known.ConvertAll(each => (each.Name, each.Offset - median));
    }

    /// <summary>
    /// The median of some clocks. Of two medians either can be wrong, so an earlier result stays while it lies between
    /// them. Without one the lower counts, because it ends nothing early.
    /// </summary>
    public static TimeSpan Agreed(IEnumerable<TimeSpan> clocks, TimeSpan? earlier)
    {
        var (lower, upper) = MediansOf(clocks);
        return TimeSpan.FromTicks(Math.Clamp((earlier ?? lower).Ticks, lower.Ticks, upper.Ticks));
    }

    /// <summary>
    /// The clocks that schedules follow. Learners often share a machine, whose wrong clock would outvote the voters. So
    /// only a single voter is compared with a learner: with the one that differs most, so that one of the two is right.
    /// </summary>
    public static List<TimeSpan> ForSchedules(List<TimeSpan> voters, List<TimeSpan> learners) =>
        voters is [var only] && learners.Count > 0
            ? [only, learners.MaxBy(learner => (learner - only).Duration())]
            : voters;

    /// <summary>
    /// The time that a majority of all voters has reached, and the time that a majority has not passed. Each majority
    /// has a right clock, so the true time lies between the two.
    /// </summary>
    /// <returns>Null if the known clocks are no majority.</returns>
    public static ClockRange? Bounds(IReadOnlyCollection<ClockRange> known, int voters)
    {
        var others = voters / 2;
        return known.Count <= others ? null : new ClockRange(
            known.Select(static clock => clock.Earliest).OrderDescending().ElementAt(others),
            known.Select(static clock => clock.Latest).Order().ElementAt(others));
    }

    public static bool IsWrong(TimeSpan ahead) => ahead.Duration() > DifferenceMax;

    /// <summary>
    /// A phrase such as "2.5 s ahead of the clocks of the other members". Of only two clocks either can be wrong, so it
    /// then names the other one.
    /// </summary>
    public static string Describe(string member, List<(string Member, TimeSpan Ahead)> differences)
    {
        var ahead = differences.Find(each => each.Member == member).Ahead;
        var others = differences.FindAll(each => each.Member != member) is [var only]
            ? $"the clock of {only.Member}"
            : "the clocks of the other members";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{ahead.Duration().TotalSeconds:f1} s {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} {others}");
    }

    private static (TimeSpan Lower, TimeSpan Upper) MediansOf(IEnumerable<TimeSpan> clocks)
    {
        var sorted = clocks.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2], sorted[sorted.Count / 2]);
    }
}
