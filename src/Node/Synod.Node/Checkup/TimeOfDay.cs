using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Checkup;

/// <summary>
/// The time on which the clocks of the voters agree, so that one wrong clock ends nothing early. It advances with the
/// monotonic clock, so a jump of this node's wall clock does not move it. Any thread may use it.
/// </summary>
internal sealed class TimeOfDay(StoreContext context)
{
    /// <summary>The own clock counts within this difference, because the estimates of the others vary.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private volatile Agreement? _last;

    /// <summary>Unix milliseconds; null until this node has once known the clocks of a majority.</summary>
    public long? Read()
    {
        if (_last is null)
        {
            Compare();
        }
        if (_last is not { } last)
        {
            return null;
        }
        var own = context.Machine.Time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        var agreed = last.Origin + (context.Machine.Now - default(Instant));
        return ((own - agreed).Duration() <= Tolerance ? own : agreed).Ticks / TimeSpan.TicksPerMillisecond;
    }

    /// <summary>
    /// The Unix milliseconds that each clock of <see cref="ClockRules.ForSchedules"/> has reached; null without a
    /// majority of the voters.
    /// </summary>
    public List<long>? ReadClocks()
    {
        if (context.Board.List is not { } list)
        {
            return null;
        }
        var reports = context.Links.Reports;
        var voters = new List<TimeSpan>();
        var learners = new List<TimeSpan>();
        foreach (var member in list.Members)
        {
            var isSelf = member.Id == context.Keys.Options.Self;
            if ((isSelf ? reports.OwnClockOrigin : reports.EarliestClockOriginOf(member.Id)) is { } origin)
            {
                var origins = list.Voters.Voters.Contains(member.Id) ? voters : learners;
                origins.Add(origin);
            }
        }
        if (2 * voters.Count <= list.Voters.Voters.Count)
        {
            return null;
        }
        var running = context.Machine.Now - default(Instant);
        return ClockRules.ForSchedules(voters, learners)
            .ConvertAll(origin => (origin + running).Ticks / TimeSpan.TicksPerMillisecond);
    }

    /// <summary>Takes the last reports. Without a majority, the earlier agreement stays.</summary>
    public void Compare()
    {
        var voters = context.Board.List?.Voters.Voters ?? [];
        var origins = voters.Select(OriginOf).OfType<TimeSpan>().ToList();
        if (2 * origins.Count > voters.Count)
        {
            _last = new Agreement(ClockRules.Agreed(origins, _last?.Origin));
        }
    }

    private TimeSpan? OriginOf(NodeId voter)
    {
        var reports = context.Links.Reports;
        if (voter == context.Keys.Options.Self)
        {
            return reports.OwnClockOrigin;
        }
        // Scripts wait for the first agreement, and an echo can take seconds. A lower bound ends nothing early.
        // It must be near the own clock, because its report can be very late.
        var bound = reports.EarliestClockOriginOf(voter);
        var isUseful = _last is null && bound is not null && !ClockRules.IsWrong(bound.Value - reports.OwnClockOrigin);
        return reports.ClockOriginOf(voter) ?? (isUseful ? bound : null);
    }

    /// <param name="Origin">The time since 1970 at which this node's monotonic clock was zero.</param>
    private sealed record Agreement(TimeSpan Origin);
}
