using Synod.Client.Scheduling;

namespace Synod.Simulator.Schedules;

/// <summary>Judges each write of the record against a calendar of its own, and against the true time.</summary>
internal sealed class RecordJudge(ScheduleWorld world)
{
    /// <summary>A holder can be frozen for its time to live between a decision and its write.</summary>
    private static readonly TimeSpan DecisionAgeMax = 2 * ScheduleWorld.TimeToLive;

    private readonly HashSet<long> _openRequests = [];
    private DateTimeOffset _lastOutcome;

    /// <summary>The failed attempts of the open claim, as this judge has counted them.</summary>
    private int _failures;

    public int Outcomes { get; private set; }

    private bool KnowsTime => world.Servers >= 3;

    public void Requested(long request) => _openRequests.Add(request);

    public void Judge(ScheduleRecord? before, ScheduleRecord after, SimulatedTerm writer)
    {
        if (before is null)
        {
            return;
        }
        var outcome = after.Newest == before.Newest ? null : after.Newest;
        if (writer != world.Holder)
        {
            Require(outcome?.Outcome == RunOutcome.Succeeded, "fencing", "a former holder decides");
            world.Reached.Add(ScheduleSituation.SuccessWithoutLock);
        }
        if (outcome?.Claim?.Request is { } request)
        {
            Require(_openRequests.Remove(request), "one outcome", $"{outcome} is a second one");
            world.Reached.Add(ScheduleSituation.RanOnRequest);
        }
        else if (outcome is not null)
        {
            Require(outcome.Time > _lastOutcome, "one outcome", $"{outcome} is a second one");
            _lastOutcome = outcome.Time;
            Outcomes += outcome.Count;
            world.Reached.Add(Enum.Parse<ScheduleSituation>($"{outcome.Outcome}"));
        }
        var calendar = BerlinCalendar.Of(before.Expression);
        var next = before.Next;
        if (before.Running is { } open)
        {
            JudgeEndOfClaim(open, after.Running, outcome);
        }
        else if (after.Running is { } claim)
        {
            _failures = 0;
            Require(claim.Token == writer.Token, "fencing", $"{claim} has another token");
            if (claim.Request is null)
            {
                JudgeClaim(claim, next);
                next = calendar.After(next);
            }
        }
        else if (outcome is not null)
        {
            JudgeMiss(outcome, calendar.Times.Count(time => time >= before.Next && time <= outcome.Time), calendar);
            next = calendar.After(outcome.Time);
        }
        JudgeNext(next, after, isChanged: after.Expression != before.Expression);
    }

    public void JudgeEnd() => Require(
        world.Stored.Record is { Running: null } record && record.Next > world.Now && Outcomes >= 1000
            && _openRequests.Count == 0,
        "one outcome", $"occurrences are left after {Outcomes} outcomes");

    private void JudgeEndOfClaim(RunClaim open, RunClaim? successor, RecordedOutcome? outcome)
    {
        if (successor is not null)
        {
            var isSameRun = successor.Time == open.Time && successor.Request == open.Request;
            Require(outcome is null && isSameRun, "one outcome", $"{open} is replaced");
            JudgeRepetition(open, successor);
            return;
        }
        if (outcome?.Outcome == RunOutcome.Failed)
        {
            Require(_failures == world.Options.RepeatFailed, "repetitions", $"{open} is given up");
        }
        Require(outcome?.Time == open.Time, "one outcome", $"{open} gets none");
        var isTrue = outcome?.Outcome == RunOutcome.Interrupted
            ? world.Holder?.Token != open.Token
                && (!world.Options.RepeatInterrupted || open.Attempt - _failures == ScheduleRules.AttemptsMax)
            : outcome is null || world.Runs.HasEndedAs(open, outcome.Outcome);
        Require(isTrue, "true outcome", $"{outcome} has not happened");
    }

    private void JudgeRepetition(RunClaim open, RunClaim successor)
    {
        if (successor.FailedAt is not null)
        {
            _failures++;
            Require(world.Runs.HasEndedAs(open, RunOutcome.Failed), "true outcome", $"{open} has not failed");
            Require(_failures <= world.Options.RepeatFailed, "repetitions", $"{open} fails once too often");
        }
        else if (open.FailedAt is not null)
        {
            Require(successor.Token >= open.Token, "fencing", $"{successor} follows {open}");
            world.Reached.Add(ScheduleSituation.RepeatedAfterFailure);
        }
        else
        {
            Require(successor.Token > open.Token, "fencing", $"{successor} follows {open}");
            world.Reached.Add(ScheduleSituation.Repeated);
        }
    }

    private void JudgeClaim(RunClaim claim, DateTimeOffset due)
    {
        Require(claim.Time == due, "one outcome", $"{claim} is not for {due:u}");
        if (world.Now - due > world.Options.MissedAfter + DecisionAgeMax && !world.Options.RepeatMissed)
        {
            Require(!KnowsTime, "no late run", $"{claim} is made at {world.Now:u}");
            world.Reached.Add(ScheduleSituation.RanAfterClockDelay);
        }
    }

    private void JudgeMiss(RecordedOutcome outcome, int expected, BerlinCalendar calendar)
    {
        Require(outcome.Outcome == RunOutcome.Missed && outcome.Count == expected, "one outcome", $"{outcome}");
        var limit = world.Options.RepeatMissed
            ? calendar.After(outcome.Time)
            : outcome.Time + world.Options.MissedAfter;
        Require(world.HasOutages && world.Now >= limit, "no skip", $"{outcome} is recorded at {world.Now:u}");
    }

    private void JudgeNext(DateTimeOffset expected, ScheduleRecord after, bool isChanged)
    {
        if (!isChanged)
        {
            Require(after.Next == expected, "one outcome", $"the next run is {after.Next:u}, not {expected:u}");
            return;
        }
        world.Reached.Add(ScheduleSituation.ExpressionChanged);
        var calendar = BerlinCalendar.Of(after.Expression);
        var decided = world.Now - DecisionAgeMax;
        Require(
            calendar.Times.Contains(after.Next) && after.Next <= calendar.After(world.Now),
            "one outcome", $"the new expression begins at {after.Next:u}");
        Require(!KnowsTime || expected > decided, "one outcome", $"a deployment drops {expected:u}");
        Require(!KnowsTime || after.Next > decided, "no late run", $"a deployment makes {after.Next:u} due");
    }

    private void Require(bool holds, string rule, string otherwise)
    {
        if (!holds)
        {
            world.Verdicts.Add(rule, otherwise);
        }
    }
}
