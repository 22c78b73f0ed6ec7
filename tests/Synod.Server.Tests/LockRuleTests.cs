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
            List<DateTimeOffset> runs = [];
            foreach (var call in calls.Order())
            {
                if (runs.Count == 0 || LastRun.IsDue(runs[^1], call, TimeSpan.FromHours(24)))
                {
                    runs.Add(call);
                }
            }
            Assert.Equal(
                Enumerable.Range(0, Days),
                runs.Select(static run => (int)Math.Round((run - DateTimeOffset.UnixEpoch).TotalDays)).Take(Days));
        }
    }
}
