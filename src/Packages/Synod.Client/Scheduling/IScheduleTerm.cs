namespace Synod.Client.Scheduling;

/// <summary>
/// The effects of a <see cref="ScheduleRunner"/> during one hold of the job's lock. A request that fails throws a
/// <see cref="SynodException"/>.
/// </summary>
internal interface IScheduleTerm
{
    long Token { get; }

    string Instance { get; }

    /// <summary>Whether the lock is known to be lost, or the application stops.</summary>
    bool HasEnded { get; }

    bool IsStopping { get; }

    /// <summary>The record and its revision; null and 0 if there is none.</summary>
    Task<(ScheduleRecord? Record, long Revision)> ReadAsync();

    /// <summary>Whether an instance holds the <see cref="ScheduleKeys.OverrunLock"/>.</summary>
    Task<bool> IsOverrunAsync();

    /// <summary>The revision of the <see cref="ScheduleKeys.Request"/>; null if none waits.</summary>
    Task<long?> ReadRequestAsync();

    Task<TimeBounds> ReadTimeAsync();

    /// <summary>
    /// Replaces the record of this revision, and deletes the <see cref="RunClaim.TakenRequest"/>. After an exception,
    /// the write can still take effect.
    /// </summary>
    Task WriteAsync(ScheduleRecord record, long revision, bool needsLock);

    Task<RecordedOutcome> RunJobAsync(RunClaim claim);

    /// <summary>Waits until a time of day, a change of the request that was read, or the end of the term.</summary>
    Task WaitAsync(DateTimeOffset now, DateTimeOffset until);

    /// <summary>Reports why the runner cannot go on, and waits a moment.</summary>
    Task PauseAsync(string reason);
}
