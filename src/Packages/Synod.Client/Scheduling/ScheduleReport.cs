using Microsoft.Extensions.Logging;

namespace Synod.Client.Scheduling;

/// <summary>Turns the reads and writes of one job into metrics and log lines, each fact once.</summary>
internal sealed class ScheduleReport(Schedule schedule, ILogger log)
{
    private ScheduleRecord? _stored;

    /// <summary>The outcome that this instance has sent, but has not yet seen stored.</summary>
    private RecordedOutcome? _sent;

    private string? _waitsFor;
    private bool _clocksDiffer;
    private bool _isAhead;

    public void Sending(ScheduleRecord record)
    {
        if (record.Newest != _stored?.Newest)
        {
            _sent = record.Newest;
        }
    }

    /// <param name="record">Null if there is none, or if this instance no longer follows it.</param>
    public void Stored(ScheduleRecord? record)
    {
        _stored = record;
        ScheduleMetrics.Show(schedule, record);
        if (_sent is not { } outcome || outcome != record?.Newest)
        {
            return;
        }
        _sent = null;
        ScheduleMetrics.Count(schedule, outcome);
        var id = schedule.IdOf(outcome.Time, outcome.Claim?.Request);
        switch (outcome.Outcome)
        {
            case RunOutcome.Succeeded:
                log.RunSucceeded(id, outcome.Seconds);
                break;
            case RunOutcome.Interrupted:
                log.RunInterrupted(id);
                break;
            case RunOutcome.Missed:
                log.RunsMissed(id, outcome.Count);
                break;
        }
    }

    public void CheckClocks(TimeBounds now)
    {
        var differ = now.Skew.Duration() > ScheduleRules.ClockNoise;
        if (differ && !_clocksDiffer)
        {
            log.ClocksDiffer(schedule.Name, (long)now.Skew.Duration().TotalSeconds);
        }
        _clocksDiffer = differ;

        var isAhead = _stored?.Newest?.Time - now.Latest > ScheduleRunner.WaitMax;
        if (isAhead && !_isAhead)
        {
            log.RecordIsAhead(schedule.Name, _stored!.Next, schedule.Keys.Record);
        }
        _isAhead = isAhead;
    }

    public void Waits(string reason)
    {
        if (reason != _waitsFor)
        {
            log.JobWaits(schedule.Name, schedule.Keys.Record, reason);
        }
        _waitsFor = reason;
    }

    public void Works() => _waitsFor = null;
}
