using Microsoft.Extensions.DependencyInjection;
using Synod.Client;
using Synod.Client.Scheduling;

namespace Synod.Embedding.Tests.Scheduling;

/// <summary>The repetitions of a failed run, and runs on request.</summary>
public sealed class FurtherRunTests
{
    [Theory]
    [InlineData(0, 1, "Failed")]
    [InlineData(1, 2, "Failed")]
    [InlineData(5, 3, "Succeeded")]
    public async Task A_failed_run_is_repeated_as_often_as_chosen(int repetitions, int attempts, string outcome)
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication
        {
            Cron = "@yearly",
            Configure = options => options.RepeatFailed = repetitions,
            Work = static (run, _) => run.Attempt < 3 ? throw new IOException("down") : Task.CompletedTask,
        };
        await application.StartAsync(cluster.Client);
        var newYear = new DateTimeOffset(cluster.Clock.Now.Year + 1, 1, 1, 0, 0, 0, TimeSpan.Zero);

        await cluster.Clock.AdvanceAsync(newYear.AddSeconds(9) - cluster.Clock.Now, Waiting.Deadline);
        Assert.Single(application.Runs);
        await cluster.Clock.AdvanceAsync(TimeSpan.FromHours(1), Waiting.Deadline);

        Assert.Equal(Enumerable.Range(1, attempts), application.Runs.Select(static run => run.Attempt));
        Assert.Single(application.Runs.DistinctBy(static run => run.Id));
        Assert.Equal(outcome, $"{Assert.Single((await application.RecordAsync(cluster.Client)).History).Outcome}");
    }

    [Fact]
    public async Task A_requested_run_has_its_own_id_and_outcome()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication { Configure = static each => each.KeyPrefix = "jobs/" };
        var schedules = (await application.StartAsync(cluster.Client)).Services.GetRequiredService<ISchedules>();

        // page: schedule-now
        var run = await schedules.RunNowAsync("job");
        await run.WaitAsync();
        // end of page
        application.Work = static (_, _) => throw new IOException("down");
        var failing = await schedules.RunNowAsync("job");
        var failure = await Assert.ThrowsAsync<SynodException>(() => failing.WaitAsync(Waiting.Deadline));
        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(1), Waiting.Deadline);

        Assert.Contains($"{failing.Id} has failed", failure.Message);
        Assert.False(failure.IsOutcomeUnknown);
        Assert.Equal([run.Id, failing.Id], application.Runs.Take(2).Select(static each => each.Id));
        Assert.Equal(3, application.Runs.DistinctBy(static each => each.Id).Count());
    }

    [Fact]
    public async Task Requests_wait_for_the_present_run_and_share_the_next_one()
    {
        var end = new TaskCompletionSource();
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication { Work = (_, cancel) => end.Task.WaitAsync(cancel) };
        var own = (await application.StartAsync(cluster.Client)).Services.GetRequiredService<ISchedules>();
        var otherApplication = new RunRequests(cluster.Client, []);
        var first = await own.RunNowAsync("job");
        await application.UntilRunsAsync(1);

        var second = await own.RunNowAsync("job");
        var third = await otherApplication.RunNowAsync("job");
        Assert.Single(application.Runs);
        end.SetResult();
        await third.WaitAsync(Waiting.Deadline);

        Assert.Equal(second.Id, third.Id);
        Assert.Equal([first.Id, second.Id], application.Runs.Select(static each => each.Id));
        var unknown = await Assert.ThrowsAsync<SynodException>(() => own.RunNowAsync("jbo"));
        Assert.Contains("no running instance has the job jbo", unknown.Message);
    }

    [Fact]
    public async Task An_outcome_that_is_no_longer_stored_is_no_success()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication();
        var schedules = (await application.StartAsync(cluster.Client)).Services.GetRequiredService<ISchedules>();
        var run = await schedules.RunNowAsync("job");
        await run.WaitAsync(Waiting.Deadline);

        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(ScheduleRecord.HistoryMax), Waiting.Deadline);

        var lost = await Assert.ThrowsAsync<SynodException>(() => run.WaitAsync(Waiting.Deadline));
        Assert.Contains("not among the last", lost.Message);
        Assert.True(lost.IsOutcomeUnknown);
    }

    [Fact]
    public async Task An_interrupted_run_has_an_unknown_outcome()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication
        {
            Work = static (_, cancel) => Task.Delay(Timeout.Infinite, cancel),
        };
        var schedules = (await application.StartAsync(cluster.Client)).Services.GetRequiredService<ISchedules>();
        var run = await schedules.RunNowAsync("job");
        await application.UntilRunsAsync(1);

        await cluster.Client.Keys.DeleteAsync(KeyRange.Prefix("synod/schedules/job/runner/").WithLocks());

        var failure = await Assert.ThrowsAsync<SynodException>(() => run.WaitAsync(Waiting.Deadline));
        Assert.Contains("was interrupted", failure.Message);
        Assert.True(failure.IsOutcomeUnknown);
    }
}
