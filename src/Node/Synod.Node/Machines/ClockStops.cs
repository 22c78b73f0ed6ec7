namespace Synod.Node.Machines;

/// <summary>
/// Notices that the monotonic clock has stopped, because the wall clock of a suspended machine continues. Setting the
/// wall clock forward looks the same. One thread at a time may use it.
/// </summary>
internal sealed class ClockStops(TimeProvider time)
{
    private static readonly TimeSpan StopMin = TimeSpan.FromMilliseconds(2);

    private readonly long _start = time.GetTimestamp();

    /// <summary>The lowest reading of the wall clock at <see cref="_start"/> since the last stop.</summary>
    private DateTimeOffset _origin = DateTimeOffset.MaxValue;

    /// <summary>Whether the clock has stopped since the last call.</summary>
    public bool HasStopped()
    {
        // The thread can be delayed between the readings, so they give a range for the origin.
        var (before, wall, after) = (time.GetTimestamp(), time.GetUtcNow(), time.GetTimestamp());
        var (earliest, latest) =
            (wall - time.GetElapsedTime(_start, after), wall - time.GetElapsedTime(_start, before));
        var hasStopped = earliest - _origin > StopMin;
        _origin = hasStopped || latest < _origin ? latest : _origin;
        return hasStopped;
    }
}
