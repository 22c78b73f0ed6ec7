using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Synod.Client.Hosting;

namespace Synod.Client.Scheduling;

/// <summary>A scheduled job with the services of its application.</summary>
internal sealed record HostedJob(
    Schedule Schedule, SynodClient Client, Func<ScheduledRun, CancellationToken, Task> RunAsync, ILogger Log);

/// <summary>Waits for the lock of a job, and follows its schedule while this instance holds the lock.</summary>
internal sealed class ScheduleService(HostedJob job) : BackgroundService
{
    private readonly ScheduleReport _report = new(job.Schedule, job.Log);

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        job.Client.Clock.Attach(job.Schedule, job.Client.Keys, ExecuteTask!);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var held = await job.Client.Queue
                    .EnterAsync(job.Schedule.Keys.RunnerLock, ScheduleTerm.ThisInstance, stoppingToken)
                    .ConfigureAwait(false);
                var term = new ScheduleTerm(job, held, _report, stoppingToken);
                // The lock is released after the run has ended, so the next instance does not start before.
                await using (term.ConfigureAwait(false))
                {
                    await new ScheduleRunner(job.Schedule, term).RunAsync().ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (ObjectDisposedException)
            {
                job.Log.ClientDisposed(job.Schedule.Name); // An exception would stop the application.
                return;
            }
            catch (SynodException e)
            {
                _report.Waits(e.Message);
                await Task.Delay(ScheduleTerm.RetryDelay, stoppingToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
