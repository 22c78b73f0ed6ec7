namespace Synod.Client.Scheduling;

/// <summary>The true time lies between these two, if at most one of several clocks is wrong.</summary>
internal readonly record struct TimeBounds(DateTimeOffset Earliest, DateTimeOffset Latest)
{
    public TimeSpan Width => Latest - Earliest;

    /// <summary>
    /// The two medians. The client's clock counts only beside a single server, because it can share a machine with one.
    /// One wrong clock would then have two votes of three.
    /// </summary>
    public static TimeBounds Of(IReadOnlyList<DateTimeOffset> servers, DateTimeOffset own)
    {
        List<DateTimeOffset> clocks = servers.Count == 1 ? [servers[0], own] : [.. servers];
        clocks.Sort();
        return new TimeBounds(clocks[(clocks.Count - 1) / 2], clocks[clocks.Count / 2]);
    }
}
