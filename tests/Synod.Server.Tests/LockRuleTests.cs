using Synod.Server.Locking;

namespace Synod.Server.Tests;

public sealed class LockRuleTests
{
    [Theory]
    [InlineData(true, false, 16, 18, true)]
    [InlineData(false, false, 0, 2, true)]
    [InlineData(true, true, 2, 4, false)]
    public void Processes_are_asked_once_and_killed_before_the_lease_ends(
        bool isHeld, bool hasExited, int askedAt, int killedAt, bool isInterrupted)
    {
        var rule = new StopRule(TimeSpan.FromSeconds(20));
        for (var second = 0; second < 20; second++)
        {
            Assert.Equal(
                second >= killedAt ? Signals.Kill : second == askedAt ? Signals.Terminate : null,
                rule.Turn(TimeSpan.FromSeconds(second), TimeSpan.FromSeconds(20 - second), isHeld, hasExited));
        }
        Assert.Equal(isInterrupted, rule.IsInterrupted);
    }

    /// <summary>Calls are up to half an hour late, and the cron of the third machine has a wrong clock.</summary>
    [Fact]
    public void A_daily_job_runs_once_on_each_day()
    {
        const int Days = 400;
        var random = new Random(1);
        for (var wrongHours = 0; wrongHours <= 22; wrongHours++)
        {
            var calls =
                from day in Enumerable.Range(0, Days)
                from offset in new[] { 0, 0, wrongHours }
                let summer = day % 100 / 50
                select DateTimeOffset.UnixEpoch.AddHours((24 * day) + offset - summer + (random.NextDouble() / 2));
            var runs = DailyRunsOf(calls);

            Assert.Equal(
                Enumerable.Range(0, Days),
                runs.Select(static run => (int)Math.Round((run - DateTimeOffset.UnixEpoch).TotalDays)).Take(Days));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    [InlineData(6 * 60)]
    public void A_more_frequent_line_keeps_the_period(int minutes)
    {
        const int Days = 10;
        var random = new Random(1);
        var calls =
            from line in Enumerable.Range(0, Days * 24 * 60 / minutes)
            from machine in Enumerable.Range(0, 3)
            select DateTimeOffset.UnixEpoch.AddMinutes(line * minutes).AddSeconds(random.Next(10));

        Assert.Equal(
            Enumerable.Range(0, Days).Select(static day => DateTimeOffset.UnixEpoch.AddDays(day)),
            DailyRunsOf(calls).Select(static run => run.AddSeconds(-run.Second)));
    }

    [Theory]
    [InlineData(23, 0)]
    [InlineData(130, 120)]
    public void A_run_that_has_waited_counts_for_the_period_in_which_it_starts(int waitedHours, int periodHours) =>
        Assert.Equal(
            DateTimeOffset.UnixEpoch.AddHours(periodHours),
            LastRun.PeriodOf(DateTimeOffset.UnixEpoch, TimeSpan.FromHours(waitedHours), TimeSpan.FromDays(1)));

    private static List<DateTimeOffset> DailyRunsOf(IEnumerable<DateTimeOffset> calls)
    {
        List<DateTimeOffset> runs = [];
        DateTimeOffset? skipped = null;
        foreach (var call in calls.Order())
        {
            if (runs.Count == 0 || LastRun.IsDue(runs[^1], skipped, call, TimeSpan.FromHours(24)))
            {
                runs.Add(call);
            }
            else
            {
                skipped = call;
            }
        }

        return runs;
    }
}
