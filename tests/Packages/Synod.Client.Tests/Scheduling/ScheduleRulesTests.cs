using System.Globalization;
using System.Text.Json;
using Synod.Client.Scheduling;

namespace Synod.Client.Tests.Scheduling;

/// <summary>Most cases are those that users of Hangfire and of Kubernetes' CronJob report.</summary>
public sealed class ScheduleRulesTests
{
    private const string Nightly = "0 3 * * *";

    private readonly ScheduleOptions _options = new();
    private ScheduleRecord? _record;

    [Theory]
    [InlineData("job", "0 3 * *", "UTC", "no cron expression")]
    [InlineData("job", "0 25 * * *", "UTC", "no cron expression")]
    [InlineData("job", "H 3 * * *", "UTC", "no cron expression")]
    [InlineData("job", null, "UTC", "no cron expression")]
    [InlineData("job", "0 3 * * ? *", "UTC", "no year")]
    [InlineData("job", "0 0 9 ? * 2-6", "UTC", "as names")]
    [InlineData("job", "0 9 ? * MON,6", "UTC", "as names")]
    [InlineData("job", "0 0 9 ? * 6#3", "UTC", "as names")]
    [InlineData("job", "0 0 9 ? * 6L", "UTC", "as names")]
    [InlineData("job", "0 3 30 2 *", "UTC", "never occurs")]
    [InlineData("job", Nightly, "Europe/Atlantis", "time zone")]
    [InlineData("job", Nightly, null, "time zone")]
    [InlineData("job/runner", Nightly, "UTC", "slash")]
    public void A_wrong_schedule_is_refused(string name, string? cron, string? zone, string reason) => Assert.Contains(
        reason, Assert.Throws<ArgumentException>(() => Schedule.Of(name, cron!, new() { TimeZone = zone! })).Message);

    [Theory]
    [InlineData(" 0\t3  * * * \r\n")]
    [InlineData("0\u00a03 * * *")]
    [InlineData("00 03 * * mon-sun")]
    [InlineData("0 0 3 * * ?")]
    [InlineData("0 0 3 ? * *")]
    [InlineData("0 0 3 ? * FRI#1")]
    [InlineData("0 0 3 * * 1-5")]
    public void An_expression_is_read_as_people_write_it(string cron) =>
        Assert.Equal(At("01-01 03:00"), new Timetable(cron, "UTC").After(At("01-01 00:00")));

    [Fact]
    public void The_day_and_the_weekday_must_both_match() =>
        Assert.Equal(At("08-13 03:00"), new Timetable("0 3 13 * FRI", "UTC").After(At("01-01 00:00")));

    [Theory]
    [InlineData("30 2 * * *", "03-27 12:00", "03-28 01:00", "03-29 00:30")]
    [InlineData("30 2 * * *", "10-30 12:00", "10-31 00:30", "11-01 01:30")]
    [InlineData("30 * * * *", "03-28 00:00", "03-28 00:30", "03-28 01:00")]
    [InlineData("30 * * * *", "10-31 00:00", "10-31 00:30", "10-31 01:30")]
    [InlineData("* * * * *", "10-31 00:58", "10-31 00:59", "10-31 01:00")]
    public void Summer_time_loses_and_doubles_nothing(string cron, string from, string first, string second)
    {
        var timetable = new Timetable(cron, "Europe/Berlin");
        Assert.Equal(At(first), timetable.After(At(from)));
        Assert.Equal(At(second), timetable.After(At(first)));
    }

    [Fact]
    [Trait("System", "Linux")]
    public void A_record_that_has_stuck_at_a_change_of_the_clocks_goes_on()
    {
        _options.TimeZone = "Europe/Dublin";
        var stuck = At("03-28 00:00");
        _record = new("0 * * * *", "Europe/Dublin", stuck, [new(stuck, RunOutcome.Missed, 100_000)]);
        Assert.Equal([At("03-28 05:00")], Runs("0 * * * *", "03-28 05:01"));
        Assert.Equal(At("03-28 06:00"), _record.Next);
    }

    [Fact]
    public void Requests_and_due_occurrences_take_turns()
    {
        Runs("* * * * *", "01-01 00:00");
        var rules = new ScheduleRules(Schedule.Of("job", "* * * * *", _options), token: 7, "a");
        List<long?> requests = [];
        for (var minute = 1; minute <= 4; minute++)
        {
            var now = At($"01-01 00:0{minute}");
            while (_record!.Running is null)
            {
                _record = rules.Decide(_record, new(now, now), request: minute);
            }
            requests.Add(_record.Running.Request);
            _record = _record.With(RecordedOutcome.Of(_record.Running, RunOutcome.Succeeded));
        }
        Assert.Equal([1, null, 3, null], requests);
    }

    [Theory]
    [InlineData("01-01 03:00:09", false)]
    [InlineData("01-01 03:00:10", true)]
    [InlineData("01-01 01:00:00", true)]
    public void A_failed_run_waits_for_its_pause_unless_the_clock_was_set_back(string now, bool isRepeated)
    {
        _options.RepeatFailed = 1;
        Runs(Nightly, "01-01 00:00");
        var rules = new ScheduleRules(Schedule.Of("job", Nightly, _options), token: 7, "a");
        var due = new TimeBounds(At("01-01 03:00"), At("01-01 03:00"));
        var failed = ScheduleRules.AwaitRepetition(rules.Decide(_record, due)!, due);
        Assert.Equal(isRepeated, rules.Decide(failed, new(At(now), At(now)))?.Running?.Attempt == 2);
    }

    [Fact]
    public void Neither_a_first_start_nor_a_restart_nor_a_new_expression_starts_a_run()
    {
        _options.RepeatMissed = true;
        Assert.Empty(Runs(Nightly, "01-01 03:01"));
        Assert.Single(Runs(Nightly, "01-02 03:00"));
        Assert.Empty(Runs(Nightly, "01-02 03:00"));
        Assert.Empty(Runs("0 4 * * *", "01-02 15:00"));
        Assert.Equal(At("01-03 04:00"), _record!.Next);
    }

    [Fact]
    public void A_new_version_runs_the_occurrence_that_the_old_one_has_left()
    {
        Runs(Nightly, "01-01 02:59");
        Assert.Equal([At("01-01 03:00")], Runs("0 2 * * *", "01-01 03:01"));
        Assert.Equal(At("01-02 02:00"), _record!.Next);
    }

    [Theory]
    [InlineData(false, 0, 3)]
    [InlineData(true, 1, 2)]
    public void A_late_run_is_a_choice_and_never_more_than_one(bool repeats, int runs, int missed)
    {
        _options.RepeatMissed = repeats;
        Runs(Nightly, "01-01 00:00");
        Assert.Equal(Enumerable.Repeat(At("01-03 03:00"), runs), Runs(Nightly, "01-03 12:00"));
        Assert.Equal(missed, Missed());
    }

    [Fact]
    public void A_schedule_goes_on_after_any_number_of_missed_runs()
    {
        Runs("* * * * * *", "01-01 00:00");
        Assert.Equal([At("01-03 00:00")], Runs("* * * * * *", "01-03 00:00"));
        Assert.Equal((2 * 86_400) - 1, Missed());
    }

    [Fact]
    public void The_runs_that_a_wrong_clock_has_delayed_follow_its_correction()
    {
        const string Hourly = "0 * * * *";
        Runs(Hourly, "01-02 00:30");
        Assert.Empty(Runs(Hourly, "01-01 01:00", otherClock: "01-02 01:00"));
        Assert.Equal([At("01-02 01:00"), At("01-02 02:00")], Runs(Hourly, "01-02 02:30"));
        Assert.Empty(Runs(Hourly, "01-02 03:30"));
    }

    [Fact]
    public void A_clock_that_stays_wrong_does_not_turn_an_outage_into_a_queue()
    {
        Runs("* * * * *", "01-01 00:00", otherClock: "01-05 00:00");
        Assert.Equal([At("01-01 01:00")], Runs("* * * * *", "01-01 01:00", otherClock: "01-05 01:00"));
        Assert.Equal(59, Missed());
    }

    [Fact]
    public void A_clock_that_is_first_behind_and_then_as_far_ahead_skips_nothing()
    {
        Runs(Nightly, "01-01 02:30", otherClock: "01-01 03:30");
        Assert.Equal([At("01-01 03:00")], Runs(Nightly, "01-01 04:30", otherClock: "01-01 03:30"));
    }

    [Fact]
    public void A_first_start_with_a_clock_that_is_ahead_does_not_postpone_the_job()
    {
        Runs(Nightly, "12-01 00:00");
        Runs(Nightly, "01-01 00:00");
        Assert.Equal([At("01-01 03:00")], Runs(Nightly, "01-01 03:00"));
    }

    [Theory]
    [InlineData("[]", "[null]")]
    [InlineData("2027-01-01T03", "0001-01-01T00")]
    [InlineData("Delay\":\"", "Delay\":\"9999999.")]
    [InlineData("Delay\":\"", "Delay\":\"-1.")]
    [InlineData("Skew\":\"", "Skew\":\"-9999999.")]
    public void A_damaged_record_is_refused(string sound, string damaged)
    {
        Runs(Nightly, "01-01 00:00");
        var stored = _record!.Write().ToString().Replace(sound, damaged, StringComparison.Ordinal);
        Assert.Throws<JsonException>(() => ScheduleRecord.Read(stored));
    }

    [Fact]
    public void A_job_that_is_never_idle_does_not_stay_behind_after_a_wrong_clock()
    {
        const string Hourly = "0 * * * *";
        _options.RepeatMissed = true;
        Runs(Hourly, "01-01 00:30", otherClock: "01-01 03:30");
        for (var hour = 4; hour <= 20; hour += 2)
        {
            Runs(Hourly, $"01-01 {hour:00}:00", runsMax: 1);
        }
        Assert.Equal(At("01-01 20:00"), _record!.LastRun);
    }

    [Fact]
    public void A_job_that_kills_its_process_is_given_up()
    {
        _options.RepeatInterrupted = true;
        Runs(Nightly, "01-01 00:00");
        for (var token = 0; token <= ScheduleRules.AttemptsMax; token++)
        {
            _record = new ScheduleRules(Schedule.Of("job", Nightly, _options), token, "a")
                .Decide(_record, new(At("01-01 03:00"), At("01-01 03:00")));
        }
        Assert.Equal(RunOutcome.Interrupted, Assert.Single(_record!.History).Outcome);
        Assert.Equal(ScheduleRules.AttemptsMax, _record.Newest!.Claim!.Attempt);
    }

    [Fact]
    public void The_stored_form_stays_the_same()
    {
        var stored = """
            {"expression":"0 3 * * *","timeZone":"UTC","next":"2027-01-02T03:00:00+00:00","history":[{"time":
            "2027-01-01T03:00:00+00:00","outcome":"Succeeded","count":1,"claim":{"time":"2027-01-01T03:00:00+00:00",
            "attempt":1,"token":7,"instance":"a"}}],"lastRun":"2027-01-01T03:00:00+00:00",
            "lastSuccess":"2027-01-01T03:00:00+00:00","clockSkew":"00:00:00","clockDelay":"00:00:00"}
            """.ReplaceLineEndings("");
        Runs(Nightly, "01-01 00:00");
        Runs(Nightly, "01-01 03:00");
        Assert.Equal(stored, _record!.Write().ToString());
        Assert.Equal(stored, ScheduleRecord.Read(stored).Write().ToString());
    }

    private static DateTimeOffset At(string time) =>
        DateTimeOffset.Parse($"2027-{time}Z", CultureInfo.InvariantCulture);

    private int Missed() =>
        _record!.History.Where(static each => each.Outcome == RunOutcome.Missed).Sum(static each => each.Count);

    /// <summary>The occurrences that a new holder runs at one moment.</summary>
    private List<DateTimeOffset> Runs(string cron, string now, string? otherClock = null, int runsMax = 100)
    {
        var rules = new ScheduleRules(Schedule.Of("job", cron, _options), token: 7, "a");
        var runs = new List<DateTimeOffset>();
        while (runs.Count < runsMax && rules.Decide(_record, new(At(now), At(otherClock ?? now))) is { } changed)
        {
            _record = changed;
            if (changed.Running is { } claim)
            {
                runs.Add(claim.Time);
                _record = changed.With(RecordedOutcome.Of(claim, RunOutcome.Succeeded));
            }
        }
        return runs;
    }
}
