using Synod.Client;
using Synod.Client.Scheduling;
using Synod.Engine.Requests;

namespace Synod.Embedding.Tests.Scheduling;

[Trait("Category", "Slow")]
public sealed class ScheduleFaultTests
{
    private const string Key = "synod/schedules/job";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(false, 1, "Interrupted")]
    [InlineData(true, 2, "Succeeded")]
    public async Task An_interrupted_run_is_repeated_by_choice(bool repeats, int attempts, string outcome)
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication
        {
            Configure = options => options.RepeatInterrupted = repeats,
            Work = static (run, cancellation) => Task.Delay(run.Attempt == 1 ? Timeout.Infinite : 0, cancellation),
        };
        var first = await application.StartAsync(cluster.Client);
        var advance = cluster.Clock.AdvanceAsync(Day, Waiting.Deadline);
        await application.UntilRunsAsync(1);

        await application.StartAsync(cluster.Client);
        await first.StopAsync();
        await advance;

        Assert.Equal(Enumerable.Range(1, attempts), application.Runs.Select(static run => run.Attempt));
        Assert.Single(application.Runs.DistinctBy(static run => run.Id));
        Assert.Equal(outcome, $"{Assert.Single((await application.RecordAsync(cluster.Client)).History).Outcome}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_next_instance_waits_for_a_run_that_ignores_its_cancellation(bool losesLock)
    {
        var end = new TaskCompletionSource();
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication
        {
            Configure = static options => options.RepeatInterrupted = true,
            Work = (_, _) => end.Task,
        };
        var keys = cluster.Client.Keys;
        var first = await application.StartAsync(cluster.Client);
        var advance = cluster.Clock.AdvanceAsync(Day, Waiting.Deadline);
        await application.UntilRunsAsync(1);

        var holder = Assert.Single((await keys.ListAsync(KeyRange.Prefix($"{Key}/runner/").WithLocks())).Entries);
        await application.StartAsync(cluster.Client);
        await UntilKeysAsync(keys, $"{Key}/runner/", 2);

        if (losesLock)
        {
            (await keys.DeleteAsync(holder.Key)).EnsureDone();
            await application.UntilLoggedAsync("but has not ended");
            var late = new KeyTransaction().IfHeld(application.Runs.First().Lock).Put("late", "");
            await Assert.ThrowsAsync<LockLostException>(() => keys.CommitAsync(late));
        }
        else
        {
            await first.StopAsync(new CancellationToken(canceled: true));
        }
        end.SetResult();
        await advance;

        Assert.Single(application.Runs);
        Assert.Equal(RunOutcome.Succeeded, (await application.RecordAsync(cluster.Client)).Newest!.Outcome);
        await cluster.Clock.AdvanceAsync(Day, Waiting.Deadline);
        Assert.Equal(2, application.Runs.Count);
    }

    [Fact]
    public async Task The_next_instance_leaves_the_former_one_time_to_record_its_success()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication { Configure = each => each.RepeatInterrupted = true };
        var claim = new RunClaim(cluster.Clock.Now, Attempt: 1, Token: 1, "former");
        var record = new ScheduleRecord(application.Cron, "UTC", claim.Time + Day, []) { Running = claim };
        (await cluster.Client.Keys.PutAsync(Key, record.Write())).EnsureDone();

        await application.StartAsync(cluster.Client);
        await application.UntilLoggedAsync(application.Name);
        var ended = record.With(RecordedOutcome.Of(claim, RunOutcome.Succeeded));
        (await cluster.Client.Keys.PutAsync(Key, ended.Write())).EnsureDone();
        await cluster.Clock.AdvanceAsync(Day, Waiting.Deadline);

        Assert.Equal(record.Next, Assert.Single(application.Runs).Time);
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 4)]
    public async Task A_restore_repeats_at_most_the_latest_occurrence(bool repeats, int runs)
    {
        var clock = new SynodTestClock();
        await clock.AdvanceAsync(TimeSpan.FromHours(36) - clock.Now.TimeOfDay);
        var directory = Directory.CreateTempSubdirectory("synod-schedule-");
        SynodNodeOptions Options(string name) =>
            new() { DataDirectory = Path.Combine(directory.FullName, name), ScheduleClock = clock };
        await using var application = new ScheduledApplication { Configure = each => each.RepeatMissed = repeats };
        using var backup = new MemoryStream();
        await using (var old = await SynodNode.StartAsync(Options("old")))
        {
            await RunAsync(old, Day);
            await old.BackupAsync(backup);
            await RunAsync(old, 2 * Day);
        }

        backup.Position = 0;
        await SynodNode.RestoreAsync(backup, Options("new"));
        await using (var restored = await SynodNode.StartAsync(Options("new")))
        {
            await RunAsync(restored, TimeSpan.Zero);
        }

        directory.Delete(recursive: true);
        await application.UntilLoggedAsync("was missed");
        Assert.Equal(runs, application.Runs.Count);
        Assert.Equal(application.Runs.ElementAt(2).Id, application.Runs.Last().Id);
        Assert.Equal(application.Runs.OrderBy(static run => run.Lock.FencingToken), application.Runs);

        async Task RunAsync(SynodNode node, TimeSpan time)
        {
            var instance = await application.StartAsync(node.Client);
            await clock.AdvanceAsync(time, Waiting.Deadline);
            await instance.StopAsync();
        }
    }

    [Fact]
    public async Task A_job_begins_and_goes_on_in_a_full_store_and_can_clean_it_up()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1, static each => each.StoreBytesMax = 4 << 20);
        var keys = cluster.Client.Keys;
        var count = 0;
        foreach (var bytes in new[] { 100_000, 3_000, 1 })
        {
            while (await Failing.FailureOfAsync(keys.PutAsync($"data/{count}", new byte[bytes])) is null)
            {
                count++;
            }
        }
        await using var application = new ScheduledApplication { Name = new string('n', 240) };
        await application.StartAsync(cluster.Client);

        await cluster.Clock.AdvanceAsync(15 * Day, Waiting.Deadline);
        Assert.Equal(15, application.Runs.Count);
        await Failing.RefusedAsync(keys.PutAsync("more", new byte[100]));

        application.Work = (_, cancellation) => keys.DeleteAsync(KeyRange.Prefix("data/"), cancellation);
        await cluster.Clock.AdvanceAsync(Day, Waiting.Deadline);
        await Waiting.UntilAsync(
            async () => await Failing.FailureOfAsync(keys.PutAsync("more", new byte[100])) is null);
    }

    [Fact]
    public async Task A_user_needs_only_the_prefix_of_the_job()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        var host = cluster.Nodes[0].Host!;
        await RenamedWorkTests.AllowOnlyElectionsAsync(host, "ann");
        await using var client = new SynodClient(
            new SynodClientOptions { Connections = host.CreateInProcessHandler(new Caller("ann")) });
        await using var application = new ScheduledApplication { Cron = "* * * * * *" };

        await application.StartAsync(client);
        await application.UntilLoggedAsync($"{Key} waits: permission denied");
        application.Configure = static options => options.KeyPrefix = "Synod.jobs/";
        await application.StartAsync(client);

        await application.UntilLoggedAsync("has succeeded");
    }

    [Fact]
    public async Task The_log_names_a_key_that_has_other_data_or_lies_in_the_future()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication();
        (await cluster.Client.Keys.PutAsync(Key, "{}")).EnsureDone();
        await application.StartAsync(cluster.Client);
        await application.UntilLoggedAsync("has other data");

        var future = cluster.Clock.Now.AddYears(1);
        var record = new ScheduleRecord(application.Cron, "UTC", future + Day, [new(future, RunOutcome.Missed)]);
        (await cluster.Client.Keys.PutAsync(Key, record.Write())).EnsureDone();

        await application.UntilLoggedAsync($"delete the key {Key}");
    }

    private static Task UntilKeysAsync(IKeys keys, string prefix, int count) =>
        Waiting.UntilAsync(
            async () => (await keys.ListAsync(KeyRange.Prefix(prefix).WithLocks())).Entries.Count == count);
}
