namespace Synod.Node.Checkup;

/// <summary>A clock shows a time since 1970 between these two.</summary>
internal readonly record struct ClockRange(TimeSpan Earliest, TimeSpan Latest);

/// <summary>The clocks of a member in its report. As in NTP, an echo limits the delay of the report.</summary>
/// <param name="Wall">The sender's wall clock, since 1970.</param>
/// <param name="SentAt">The sender's monotonic clock. The receiver returns it as the echo.</param>
/// <param name="Echo">The last <paramref name="SentAt"/> that the sender got from the receiver; zero if none.</param>
/// <param name="EchoHeld">How long the sender has held that echo.</param>
internal readonly record struct ClockReading(TimeSpan Wall, TimeSpan SentAt, TimeSpan Echo, TimeSpan EchoHeld)
{
    /// <summary>
    /// What the sender's wall clock showed when the receiver's monotonic clock was zero. The report has taken between
    /// no time and a whole round trip, so it gives a range. An earlier estimate stays while it is in that range.
    /// Otherwise a late report would look like a wrong clock.
    /// </summary>
    /// <param name="now">The receiver's monotonic clock at the arrival.</param>
    /// <param name="estimate">The last result; at first, the origin of the receiver's own wall clock.</param>
    /// <returns>Null if the reading has no echo, so that its delay is unknown.</returns>
    public TimeSpan? OriginAfter(TimeSpan now, TimeSpan estimate) => OriginsAfter(now) is { } range
        ? TimeSpan.FromTicks(Math.Clamp(estimate.Ticks, range.Earliest.Ticks, range.Latest.Ticks))
        : null;

    /// <summary>The whole range of <see cref="OriginAfter"/>.</summary>
    public ClockRange? OriginsAfter(TimeSpan now)
    {
        if (Echo <= TimeSpan.Zero || Echo > now)
        {
            return null;
        }
        // The two monotonic clocks run at slightly different rates, so a short round trip can come out negative.
        var roundTrip = Math.Max(0, (now - Echo - EchoHeld).Ticks);
        return new ClockRange(Wall - now, Wall - now + TimeSpan.FromTicks(roundTrip));
    }
}
