using Synod.Client;
using Synod.Client.Scheduling;

namespace Synod;

/// <summary>
/// The time of the scheduled jobs in a test cluster. It begins at the real time, and stands still until the test
/// advances it. Leases and the expiry of rows do not use it. Get it from <see cref="SynodTestCluster.Clock"/>, or from
/// the services after <c>UseSynodTestCluster()</c>.
/// </summary>
public sealed class SynodTestClock : IScheduleClock
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(2);

    private readonly Lock _gate = new();
    private readonly List<Job> _jobs = [];
    private volatile Moment _moment = new(DateTimeOffset.UtcNow);

    internal SynodTestClock()
    {
    }

    /// <summary>The time that the schedules see, in UTC.</summary>
    public DateTimeOffset Now => _moment.Time;

    /// <summary>
    /// Advances the time from one occurrence to the next, and waits for the outcome of each. So three days run a
    /// nightly job three times. A job that no started application has misses its occurrences.
    /// </summary>
    /// <param name="time">How far to advance.</param>
    /// <param name="cancellationToken">Ends the wait for a job.</param>
    /// <exception cref="SynodException">The cluster has no majority.</exception>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        var end = Now + time;
        while (true)
        {
            var next = await NextOccurrenceAsync(cancellationToken).ConfigureAwait(false);
            if (next > end)
            {
                MoveTo(end);
                return;
            }
            if (next is not null)
            {
                MoveTo(next.Value);
            }
            await Task.Delay(PollEvery, cancellationToken).ConfigureAwait(false);
        }
    }

    Task<TimeBounds?> IScheduleClock.ReadAsync(CancellationToken cancellation)
    {
        var now = Now;
        return Task.FromResult<TimeBounds?>(new TimeBounds(now, now));
    }

    Task IScheduleClock.WaitAsync(DateTimeOffset now, DateTimeOffset until, CancellationToken cancellation)
    {
        var moment = _moment;
        return moment.Time > now
            ? Task.CompletedTask
            : moment.Passed.Task.WaitAsync(ScheduleRunner.WaitMax, cancellation);
    }

    void IScheduleClock.Attach(Schedule schedule, IKeys keys, Task service)
    {
        lock (_gate)
        {
            _jobs.Add(new Job(schedule, keys, service));
        }
    }

    /// <summary>The next occurrence or repetition; null while a job runs, or has not stored its schedule.</summary>
    private async Task<DateTimeOffset?> NextOccurrenceAsync(CancellationToken cancellation)
    {
        var next = DateTimeOffset.MaxValue;
        foreach (var instances in StartedJobs())
        {
            var record = await instances.First().ReadAsync(cancellation).ConfigureAwait(false);
            var isSettled = record is { Running.FailedAt: not null }
                || (record is { Running: null } && instances.Any(job => job.Schedule.Timetable.IsThatOf(record)));
            if (!isSettled)
            {
                return null;
            }
            var step = instances.Max(job => job.Schedule.NextStepOf(record!));
            next = step < next ? step : next;
        }
        return next;
    }

    private ILookup<string, Job> StartedJobs()
    {
        lock (_gate)
        {
            _jobs.RemoveAll(static job => job.Service.IsCompleted);
            return _jobs.ToLookup(static job => job.Schedule.Keys.Record);
        }
    }

    private void MoveTo(DateTimeOffset time)
    {
        lock (_gate)
        {
            var before = _moment;
            if (time > before.Time)
            {
                _moment = new Moment(time);
                before.Passed.SetResult();
            }
        }
    }

    private sealed record Moment(DateTimeOffset Time)
    {
        public TaskCompletionSource Passed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed record Job(Schedule Schedule, IKeys Keys, Task Service)
    {
        public async Task<ScheduleRecord?> ReadAsync(CancellationToken cancellation)
        {
            try
            {
                var entry = await Keys.GetAsync(Schedule.Keys.Record, cancellation).ConfigureAwait(false);
                return entry is null ? null : ScheduleRecord.Read(entry.Value);
            }
            catch (ObjectDisposedException)
            {
                return null; // The test has stopped the node, so the service is about to end.
            }
        }
    }
}
