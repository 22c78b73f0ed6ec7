using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Client;
using Synod.Client.Scheduling;

namespace Synod.Embedding.Tests.Scheduling;

public sealed class ScheduledJobTests
{
    [Fact]
    [Trait("System", "Linux")] // The tests have InvariantGlobalization, with which Windows lacks the IANA names.
    public async Task The_example_of_the_manual_runs()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.UseSynodTestCluster().AddSynodMember();
        // page: schedule-registration
        builder.Services.AddScheduled<ClosingJob>("closing", "0 3 * * *", options =>
        {
            options.TimeZone = "Asia/Tokyo";
            options.RepeatMissed = true;
            options.RepeatInterrupted = true;
        });
        // end of page
        using var application = builder.Build();
        await application.StartAsync();

        // page: schedule-test
        var clock = application.Services.GetRequiredService<SynodTestClock>();
        await clock.AdvanceAsync(TimeSpan.FromDays(3));

        var closed = await application.Services.GetRequiredService<IKeys>().ListAsync(KeyRange.Prefix("closed/"));
        Assert.Equal(3, closed.Entries.Count);
        // end of page
        Assert.All(closed.Entries, static entry => Assert.Matches("^closing@.{10}T18:00:00Z$", $"{entry.Value}"));
        await application.StopAsync();
    }

    [Fact]
    public void A_name_can_be_used_once() => Assert.Throws<ArgumentException>(static () =>
        new ServiceCollection().AddScheduled<ClosingJob>("a", "@daily").AddScheduled<ClosingJob>("a", "@hourly"));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Three_instances_run_each_occurrence_once_although_a_node_stops()
    {
        await using var cluster = await SynodTestCluster.StartAsync();
        await using var application = new ScheduledApplication();
        foreach (var node in cluster.Nodes)
        {
            await application.StartAsync(node.Client);
            await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(5), Waiting.Deadline);
        }
        await cluster.StopAsync(0);
        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(5), Waiting.Deadline);

        var runs = application.Runs.ToList();
        Assert.Equal(Enumerable.Range(0, 20).Select(day => runs[0].Time.AddDays(day)), runs.Select(run => run.Time));
        Assert.True(runs[^1].Lock.FencingToken > runs[0].Lock.FencingToken);
        Assert.Equal(ScheduleRecord.HistoryMax, (await application.RecordAsync(cluster.Client)).History.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Outside_a_test_the_clocks_of_the_members_start_the_job()
    {
        await using var cluster = await SynodTestCluster.StartAsync();
        await using var client = new SynodClient(
            new SynodClientOptions { Connections = new InProcessConnections(_ => cluster.Nodes[0]) });
        await using var application = new ScheduledApplication { Cron = "* * * * * *" };
        await application.StartAsync(client);

        await application.UntilRunsAsync(2);
        Assert.All(application.Runs, static run => Assert.True(run.Time <= DateTimeOffset.UtcNow));

        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        await Waiting.UntilAsync(async () => await client.Clock.ReadAsync(default) is null);
        await cluster.RestartAsync(1);
        await application.UntilRunsAsync(application.Runs.Count + 1);
    }

    [Fact]
    public async Task A_waiting_job_writes_nothing_and_a_new_expression_counts_when_its_instance_takes_over()
    {
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication();
        var old = await application.StartAsync(cluster.Client);
        await cluster.Clock.AdvanceAsync(TimeSpan.Zero, Waiting.Deadline);
        var before = await cluster.Client.Keys.GetAsync("synod/schedules/job");
        application.Cron = "0 4 * * *";
        await application.StartAsync(cluster.Client);

        var rest = (await application.RecordAsync(cluster.Client)).Next - cluster.Clock.Now;
        await cluster.Clock.AdvanceAsync(rest - TimeSpan.FromTicks(1), Waiting.Deadline);
        Assert.Equal(before, await cluster.Client.Keys.GetAsync("synod/schedules/job"));
        await cluster.Clock.AdvanceAsync(TimeSpan.FromHours(12), Waiting.Deadline);
        await old.StopAsync();
        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(1), Waiting.Deadline);

        Assert.Equal([3, 4], application.Runs.Select(static run => run.Time.Hour));
    }

    [Fact]
    public async Task The_metrics_show_a_failure_which_is_not_repeated()
    {
        var values = new ConcurrentDictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("synod.client.schedule", StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => values.AddOrUpdate(
            string.Join(' ', tags.ToArray().Select(tag => tag.Value).Append(instrument.Name.Split('.')[^1])),
            value, (_, sum) => sum + value));
        listener.Start();
        await using var cluster = await SynodTestCluster.StartAsync(1);
        await using var application = new ScheduledApplication { Name = "measured" };
        application.Configure = static options => options.RepeatInterrupted = true;
        var instance = await application.StartAsync(cluster.Client);

        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(2), Waiting.Deadline);
        application.Work = static (_, _) => throw new TaskCanceledException("A timeout of the job's own.");
        await cluster.Clock.AdvanceAsync(TimeSpan.FromDays(1), Waiting.Deadline);
        listener.RecordObservableInstruments();
        await instance.StopAsync();
        listener.RecordObservableInstruments(); // A stopped instance adds nothing.

        var last = application.Runs.Last().Time.ToUnixTimeSeconds();
        string[] names = ["last_success", "last_run", "next_run", "succeeded outcomes", "failed outcomes"];
        Assert.Equal([last - 86_400, last, last + 86_400, 2, 1], names.Select(name => values[$"measured {name}"]));
        Assert.Equal(3, application.Runs.Count);
    }

    // page: schedule-job
    public sealed class ClosingJob(IKeys keys) : IScheduledJob
    {
        public async Task RunAsync(ScheduledRun run, CancellationToken cancellationToken)
        {
            var closing = new KeyTransaction().IfHeld(run.Lock).Put($"closed/{run.Time:yyyy-MM-dd}", run.Id);
            await keys.CommitAsync(closing, cancellationToken);
        }
    }
    // end of page
}
