namespace Synod.Client.Scheduling;

/// <summary>The true time lies between these two, if at most one of several clocks is wrong.</summary>
internal readonly record struct TimeBounds(DateTimeOffset First, DateTimeOffset Second)
{
    public DateTimeOffset Earliest => First < Second ? First : Second;

    public DateTimeOffset Latest => First < Second ? Second : First;

    /// <summary>It has a sign, so it also changes when a clock that was behind is now as far ahead.</summary>
    public TimeSpan Skew => Second - First;

    /// <summary>
    /// The two medians. The client's clock counts only beside a single server, because it can share a machine with one.
    /// One wrong clock would then have two votes of three.
    /// </summary>
    public static TimeBounds Of(IReadOnlyList<DateTimeOffset> servers, DateTimeOffset own)
    {
        List<DateTimeOffset> clocks = servers.Count == 1 ? [servers[0], own] : [.. servers];
        if (clocks.Count > 2) // Two clocks keep their order, for the sign of the skew.
        {
            clocks.Sort();
        }
        return new TimeBounds(clocks[(clocks.Count - 1) / 2], clocks[clocks.Count / 2]);
    }
}
