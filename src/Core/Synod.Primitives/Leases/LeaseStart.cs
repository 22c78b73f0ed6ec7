namespace Synod.Primitives.Leases;

/// <summary>
/// The moment from which the servers may count a lease. The monotonic clock stands still while the machine sleeps, and
/// the wall clock can be set back. So the clock that has advanced further counts. See docs/decisions/0008.
/// </summary>
internal sealed class LeaseStart(TimeProvider time)
{
    private readonly long _timestamp = time.GetTimestamp();
    private readonly DateTimeOffset _wall = time.GetUtcNow();

    public static LeaseStart Now => new(TimeProvider.System);

    /// <summary>The rest of a time that began at this moment; zero if it is over.</summary>
    public TimeSpan RestOf(TimeSpan duration)
    {
        var elapsed = Math.Max(time.GetElapsedTime(_timestamp).Ticks, (time.GetUtcNow() - _wall).Ticks);
        return TimeSpan.FromTicks(Math.Max(0, duration.Ticks - elapsed));
    }
}
