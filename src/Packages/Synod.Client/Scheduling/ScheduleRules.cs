namespace Synod.Client.Scheduling;

/// <summary>The pure decisions of the instance that holds the lock of a job. See docs/decisions/0118.</summary>
internal sealed class ScheduleRules(Schedule schedule, long token, string instance)
{
    /// <summary>A job that kills its process would otherwise kill all instances in turn, forever.</summary>
    public const int AttemptsMax = 10;

    /// <summary>Bounds the work of one decision. Further decisions record the rest.</summary>
    public const int MissedPerEntryMax = 100_000;

    /// <summary>Bounds the runs that follow the correction of a clock, which can have shown 1970.</summary>
    public static readonly TimeSpan ClockDelayMax = TimeSpan.FromDays(2);

    /// <summary>Readings of right clocks differ by less, also those from the Date header of HTTP.</summary>
    public static readonly TimeSpan ClockNoise = TimeSpan.FromSeconds(3);

    private Timetable Own => schedule.Timetable;

    /// <summary>The record to store next; null if there is nothing to do before its next step.</summary>
    /// <param name="record">The stored record. The attempt of its claim has failed, or has lost the lock.</param>
    /// <param name="now">The time.</param>
    /// <param name="request">The waiting request of a further run.</param>
    public ScheduleRecord? Decide(ScheduleRecord? record, TimeBounds now, long? request = null)
    {
        if (record is null)
        {
            return new ScheduleRecord(Own.Expression, Own.Zone.Id, Own.After(now.Earliest), [])
            {
                ClockSkew = now.Skew,
            };
        }
        if (record.Running is { } claim)
        {
            return claim.FailedAt is { } failedAt ? AfterFailure(record, now, failedAt) : AfterInterruption(record);
        }
        var changed = ExcuseClockDelay(record, now);
        var isDue = changed.Next <= now.Earliest;
        // Requests and occurrences take turns, so that neither can starve the other.
        var lastRun = record.History.FirstOrDefault(static each => each.Claim is not null)?.Claim;
        if (request is not null && !(isDue && lastRun?.Request is not null))
        {
            changed = changed with { Running = new(now.Earliest, Attempt: 1, token, instance) { Request = request } };
        }
        else if (isDue)
        {
            changed = ClaimOrMiss(changed, now);
        }
        changed = AdoptTimetable(changed, now);
        return ReferenceEquals(changed, record) ? null : changed;
    }

    /// <summary>Whether an attempt that has ended gets no outcome, because another one follows.</summary>
    public bool IsRepeated(RecordedOutcome end) =>
        end.Outcome == RunOutcome.Failed && end.Claim!.Failures < schedule.Options.RepeatFailed;

    /// <summary>The claim stays, so that the next holder of the lock goes on with its repetitions.</summary>
    public static ScheduleRecord AwaitRepetition(ScheduleRecord record, TimeBounds now) => record with
    {
        Running = record.Running! with { Failures = record.Running.Failures + 1, FailedAt = now.Earliest },
    };

    private ScheduleRecord? AfterFailure(ScheduleRecord record, TimeBounds now, DateTimeOffset failedAt)
    {
        if (record.Running!.Failures > schedule.Options.RepeatFailed) // A deployment has lowered the option.
        {
            return record.With(RecordedOutcome.Of(record.Running, RunOutcome.Failed));
        }
        // A clock that was set back ends the pause too. Otherwise it would stop the job.
        return (now.Earliest - failedAt).Duration() >= schedule.Options.RepeatFailedAfter ? Repeat(record) : null;
    }

    private ScheduleRecord AfterInterruption(ScheduleRecord record) =>
        schedule.Options.RepeatInterrupted && record.Running!.Attempt - record.Running.Failures < AttemptsMax
            ? Repeat(record)
            : record.With(RecordedOutcome.Of(record.Running!, RunOutcome.Interrupted));

    private ScheduleRecord Repeat(ScheduleRecord record) => record with
    {
        Running = record.Running! with
        {
            Attempt = record.Running.Attempt + 1,
            Token = token,
            Instance = instance,
            FailedAt = null,
        },
    };

    /// <summary>
    /// When the skew changes, the earlier clock can have jumped ahead by the former skew. That much lateness is excused
    /// until the job has caught up. The excuse also expires, because a job that is never idle would stay behind.
    /// </summary>
    private static ScheduleRecord ExcuseClockDelay(ScheduleRecord record, TimeBounds now)
    {
        if ((now.Skew - record.ClockSkew).Duration() > ClockNoise)
        {
            var sum = record.ClockDelay + record.ClockSkew.Duration();
            var delay = sum < ClockDelayMax ? sum : ClockDelayMax;
            record = record with { ClockSkew = now.Skew, ClockDelay = delay, ClockDelayUntil = now.Earliest + delay };
        }
        return record.ClockDelayUntil is { } until && (record.Next > now.Earliest || record.Next > until)
            ? record with { ClockDelay = TimeSpan.Zero, ClockDelayUntil = null }
            : record;
    }

    private ScheduleRecord ClaimOrMiss(ScheduleRecord record, TimeBounds now)
    {
        var timetable = TimetableOf(record);
        var excused = now.Earliest - record.ClockDelay;
        var next = record.Next;
        var lastMissed = next;
        var missed = 0;
        while (missed < MissedPerEntryMax && IsMissed(next, timetable, excused))
        {
            lastMissed = next;
            next = timetable.After(next);
            missed++;
        }
        if (missed > 0)
        {
            return record.With(new RecordedOutcome(lastMissed, RunOutcome.Missed, missed)) with { Next = next };
        }
        return record with
        {
            Running = new RunClaim(next, Attempt: 1, token, instance),
            LastRun = next,
            Next = timetable.After(next),
        };
    }

    private bool IsMissed(DateTimeOffset occurrence, Timetable timetable, DateTimeOffset now) =>
        (!schedule.Options.RepeatMissed && now - occurrence > schedule.Options.MissedAfter)
        || timetable.After(occurrence) <= now;

    /// <summary>
    /// A new expression counts from now, because a deployment would otherwise start a run. It waits until no occurrence
    /// of the old one is due, because a deployment would otherwise lose one.
    /// </summary>
    private ScheduleRecord AdoptTimetable(ScheduleRecord record, TimeBounds now)
    {
        // The clock of the first start was ahead. Without an outcome, an earlier beginning repeats nothing.
        var beganAhead = record.Newest is null && record.Next > Own.After(now.Latest + ClockNoise);
        if ((Own.IsThatOf(record) && !beganAhead) || record.Next <= now.Earliest)
        {
            return record;
        }
        // A clock that is behind must not bring back an occurrence that has its outcome.
        var from = record.History.Where(static each => each.Claim?.Request is null).Select(static each => each.Time)
            .Append(now.Earliest).Max();
        return record with { Expression = Own.Expression, TimeZone = Own.Zone.Id, Next = Own.After(from) };
    }

    private Timetable TimetableOf(ScheduleRecord record)
    {
        try
        {
            return Own.IsThatOf(record) ? Own : new Timetable(record.Expression, record.TimeZone);
        }
        catch (FormatException)
        {
            return Own; // This machine lacks the former time zone. The stored next occurrence still counts.
        }
    }
}
