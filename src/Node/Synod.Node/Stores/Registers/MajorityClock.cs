using Synod.Node.Checkup;
using Synod.Paxos;
using Synod.Registers.Expiry;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Bounds the time of day by the clocks of the voters. Unlike <see cref="TimeOfDay"/> it never guesses, so both bounds
/// hold while any minority of the clocks is wrong. Any thread may use it.
/// </summary>
internal sealed class MajorityClock(StoreContext context)
{
    /// <summary>Without a majority, the bounds move apart by this part of the time, because clocks drift.</summary>
    private const double DriftMax = 0.001;

    private static readonly TimeSpan CompareEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>After a start, clocks that disagree count only when further voters have had this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Comparison? _last;
    private Instant _compareAt;
    private Instant _trustedFrom = Instant.Never;

    /// <summary>Returns null until this node has once known the clocks of a majority.</summary>
    public TimeBounds? Read()
    {
        lock (_lock)
        {
            var now = context.Machine.Now;
            var own = context.Links.Reports.OwnClockOrigin;
            if (_last is null || now >= _compareAt)
            {
                Compare(now, own);
            }
            if (_last is not { } last)
            {
                return null;
            }

            // Either the own wall clock was set since then, or the monotonic clock has stopped.
            var moved = (own - last.OwnOrigin).Ticks;
            var drift = ((now - last.At) * DriftMax).Ticks;
            var running = (now - default(Instant)).Ticks;
            var earliest = last.Origin.Earliest.Ticks + running + Math.Min(moved, 0) - drift;
            var latest = last.Origin.Latest.Ticks + running + Math.Max(moved, 0) + drift;
            return new TimeBounds(earliest / TimeSpan.TicksPerMillisecond, (latest / TimeSpan.TicksPerMillisecond) + 1);
        }
    }

    private void Compare(Instant now, TimeSpan own)
    {
        _compareAt = now + CompareEvery;
        var voters = context.Board.List?.Voters.Voters ?? [];
        var known = voters
            .Select(voter => voter == context.Keys.Options.Self
                ? new ClockRange(own, own)
                : context.Links.Reports.ClockRangeOf(voter))
            .OfType<ClockRange>().ToList();
        if (ClockRules.Bounds(known, voters.Count) is not { } origin)
        {
            return;
        }
        _trustedFrom = Instant.Min(_trustedFrom, now + Patience);
        if (_last is not null || !ClockRules.IsWrong(origin.Latest - origin.Earliest) || now >= _trustedFrom)
        {
            _last = new Comparison(origin, own, now);
        }
    }

    /// <param name="Origin">The time since 1970 at which this node's monotonic clock was zero.</param>
    /// <param name="OwnOrigin">The same by its own wall clock.</param>
    /// <param name="At">When the clocks were compared.</param>
    private readonly record struct Comparison(ClockRange Origin, TimeSpan OwnOrigin, Instant At);
}
