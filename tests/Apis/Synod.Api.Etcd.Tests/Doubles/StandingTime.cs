namespace Synod.Api.Etcd.Tests;

/// <summary>
/// A clock that stands still until a test shifts it, so that leases do not age on a busy machine. Timers use the
/// system's time.
/// </summary>
internal sealed class StandingTime : TimeProvider
{
    private long _shift;

    public TimeSpan Shift
    {
        set => Volatile.Write(ref _shift, (long)(value.TotalSeconds * TimestampFrequency));
    }

    public override long GetTimestamp() => Volatile.Read(ref _shift);
}
