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

    /// <summary>The record to store next; null if there is nothing to do before its next occurrence.</summary>
    /// <param name="record">The stored record. The run of its claim, if it has one, has lost the lock.</param>
    /// <param name="now">The time.</param>
    public ScheduleRecord? Decide(ScheduleRecord? record, TimeBounds now)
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
            return schedule.Options.RepeatInterrupted && claim.Attempt < AttemptsMax
                ? record with { Running = new RunClaim(claim.Time, claim.Attempt + 1, token, instance) }
                : record.With(RecordedOutcome.Of(claim, RunOutcome.Interrupted));
        }
        var changed = ExcuseClockDelay(record, now);
        if (changed.Next <= now.Earliest)
        {
            changed = ClaimOrMiss(changed, now);
        }
        changed = AdoptTimetable(changed, now);
        return ReferenceEquals(changed, record) ? null : changed;
    }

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
        var from = record.Newest?.Time > now.Earliest ? record.Newest.Time : now.Earliest;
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
