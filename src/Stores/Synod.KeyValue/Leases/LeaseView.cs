namespace Synod.KeyValue.Leases;

/// <summary>The replicated state of a lease.</summary>
/// <param name="Id">The id.</param>
/// <param name="TtlSeconds">The time to live after each renewal, in seconds.</param>
/// <param name="Keys">The number of attached keys.</param>
internal readonly record struct LeaseView(long Id, long TtlSeconds, int Keys);

/// <summary>The remaining time of a lease, recorded for later leaders.</summary>
/// <param name="Id">The id of the lease.</param>
/// <param name="Microseconds">The remaining time; 0 means the full time.</param>
internal readonly record struct LeaseTimeLeft(long Id, ulong Microseconds);

/// <summary>The state of a lease in a leader's answer.</summary>
internal enum LeaseState : byte
{
    /// <summary>The lease does not exist.</summary>
    Gone = 0,

    /// <summary>The lease is alive. If the request was a renewal, the lease is renewed.</summary>
    Alive = 1,

    /// <summary>
    /// The lease is not renewed yet, because the answer depends on a command in progress. Retry soon.
    /// </summary>
    Pending = 2,
}

/// <summary>A leader's answer about a lease.</summary>
/// <param name="State">The state of the lease.</param>
/// <param name="TtlSeconds">The time to live after each renewal, in seconds; 0 if the lease does not exist.</param>
/// <param name="LeftMicroseconds">The least remaining time at the moment of the answer.</param>
internal readonly record struct LeaseAnswer(LeaseState State, long TtlSeconds, ulong LeftMicroseconds)
{
    /// <summary>
    /// Whether the values are in their valid ranges. An answer with a valid checksum can still come from a faulty peer.
    /// </summary>
    public bool IsPossible =>
        State <= LeaseState.Pending && TtlSeconds is >= 0 and <= LeaseLimits.TtlSecondsMax
        && LeftMicroseconds <= LeaseSchedule.FullTime(TtlSeconds);

    /// <summary>
    /// The whole seconds that the holder can still rely on. The result is at most the time to live, and 0 if less than
    /// a second is certain.
    /// </summary>
    /// <param name="age">The time since the request was sent.</param>
    public long SecondsLeft(TimeSpan age)
    {
        var left = (long)Math.Min(LeftMicroseconds, long.MaxValue) - (long)Math.Ceiling(age.TotalMicroseconds);
        var drift = LeaseSchedule.DriftOf(LeftMicroseconds, TtlSeconds);
        return Math.Clamp((left - drift) / LeaseSchedule.MicrosecondsPerSecond, 0, TtlSeconds);
    }

    /// <summary>The answer for a lease that was just granted. No leader ends it earlier.</summary>
    /// <param name="ttlSeconds">The granted time to live.</param>
    public static LeaseAnswer Granted(long ttlSeconds) =>
        new(LeaseState.Alive, ttlSeconds, LeaseSchedule.FullTime(ttlSeconds));
}
