namespace Synod.KeyValue.Leases;

/// <summary>
/// Counts the time for a <see cref="LeaseSchedule"/> slightly slower than it passes. Clocks may differ by a thousandth,
/// but the margin of a lease is a 1024th. That margin cannot grow, because it limits the stored checkpoints.
/// </summary>
internal sealed class LeaseClock
{
    private const ulong UncountedShare = 40_000;

    private ulong _passed;

    private ulong Counted => _passed - (_passed / UncountedShare);

    /// <summary>Returns the microseconds that count.</summary>
    public ulong Pass(TimeSpan time)
    {
        var before = Counted;
        _passed += (ulong)(time.Ticks / TimeSpan.TicksPerMicrosecond);
        return Counted - before;
    }
}
