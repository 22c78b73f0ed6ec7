namespace Synod.Client.Scheduling;

/// <summary>The time of day of scheduled jobs.</summary>
internal interface IScheduleClock
{
    /// <summary>Null if no server tells the time now.</summary>
    Task<TimeBounds?> ReadAsync(CancellationToken cancellation);

    /// <summary>Waits from a reading until a later time. It can end sooner.</summary>
    Task WaitAsync(DateTimeOffset now, DateTimeOffset until, CancellationToken cancellation);

    /// <summary>Announces a job that uses this clock until its service ends.</summary>
    void Attach(Schedule schedule, IKeys keys, Task service)
    {
    }
}
