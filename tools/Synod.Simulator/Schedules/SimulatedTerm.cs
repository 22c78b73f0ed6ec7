using Synod.Client;
using Synod.Client.Scheduling;
using Synod.Paxos;

namespace Synod.Simulator.Schedules;

/// <summary>One place in the queue of the lock, with the requests and the job of its runner.</summary>
internal sealed class SimulatedTerm(ScheduleWorld world, SimulatedInstance owner, long token) : IScheduleTerm
{
    private readonly Schedule _schedule = owner.Schedule;
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private TaskCompletionSource? _cancellable;
    private TaskCompletionSource? _idle;
    private long? _requestRead;
    private bool _hasBegun;
    private bool _isDead;

    public SimulatedInstance Owner => owner;

    public long Token => token;

    public string Instance => owner.Name;

    public bool HasEnded { get; private set; }

    public bool IsStopping { get; private set; }

    public void Grant()
    {
        if (!_hasBegun)
        {
            _hasBegun = true;
            _ = RunAsync();
        }
    }

    public void End(bool isStopping)
    {
        HasEnded = true;
        IsStopping |= isStopping;
        if (_cancellable is { } wait)
        {
            Resume(wait);
        }
        Grant(); // A term that still waits for the lock leaves the queue.
    }

    public void Wake()
    {
        if (_idle is { } wait)
        {
            Resume(wait);
        }
    }

    public void Die()
    {
        _isDead = true;
        world.Runs.Forget(this);
    }

    public async Task<(ScheduleRecord? Record, long Revision)> ReadAsync()
    {
        var (record, revision) = await AnswerAsync(world.Stored);
        if (world.Bug == ScheduleBug.TakesAnyClaimForItsOwn && record?.Running is { } claim && claim.Token != token)
        {
            await RunJobAsync(claim);
        }
        return (record, revision);
    }

    public Task<bool> IsOverrunAsync()
    {
        var isOverrun = world.Bug != ScheduleBug.IgnoresOverrun && world.Runs.IsOverrun;
        if (isOverrun)
        {
            world.Reached.Add(ScheduleSituation.WaitedForOverrun);
        }
        return Task.FromResult(isOverrun);
    }

    public async Task<long?> ReadRequestAsync() => _requestRead = await AnswerAsync(world.Request);

    public Task<TimeBounds> ReadTimeAsync() =>
        AnswerAsync(world.Bug == ScheduleBug.TrustsOneClock ? new(world.WrongNow, world.WrongNow) : world.ReadClocks());

    public async Task WriteAsync(ScheduleRecord record, long revision, bool needsLock)
    {
        record = WithBug(record);
        if (owner.IsIsolated || world.Chance.OneIn(10))
        {
            if (!owner.IsIsolated && !world.Chance.OneIn(3))
            {
                // The write can arrive after the next ones.
                world.Scheduler.After(world.Seconds(0, 4), () => Apply(record, revision, needsLock, isUnknown: true));
            }
            await DelayAsync(TimeSpan.FromSeconds(1));
            throw new SynodException("no answer");
        }
        var isDone = Apply(record, revision, needsLock, isUnknown: false);
        await AnswerAsync(isDone);
        if (!isDone)
        {
            throw new SynodException("a condition was not met");
        }
    }

    public async Task<RecordedOutcome> RunJobAsync(RunClaim claim)
    {
        var obeys = !world.Chance.OneIn(3);
        world.Runs.Began(this, claim, obeys);
        await DelayAsync(world.Duration(), isCancellable: obeys);
        var outcome = world.Chance.OneIn(10) ? RunOutcome.Failed : RunOutcome.Succeeded;
        if (HasEnded && obeys)
        {
            outcome = RunOutcome.Interrupted;
        }
        world.Runs.Ended(this, claim, outcome);
        var isHidden = world.Bug == ScheduleBug.RecordsInterruptionAsSuccess && outcome == RunOutcome.Interrupted;
        return RecordedOutcome.Of(claim, isHidden ? RunOutcome.Succeeded : outcome);
    }

    public Task WaitAsync(DateTimeOffset now, DateTimeOffset until)
    {
        var wait = DelayAsync(world.Request == _requestRead ? until - now : TimeSpan.Zero, isCancellable: true);
        _idle = _cancellable;
        return wait;
    }

    /// <summary>It skips the retries that cannot succeed, because their exceptions would take most of a run.</summary>
    public Task PauseAsync(string reason) => owner.IsIsolated
        ? DelayAsync(owner.IsolatedUntil - world.Now)
        : DelayAsync(ScheduleTerm.RetryDelay);

    private async Task RunAsync()
    {
        try
        {
            await DelayAsync(world.Seconds(0, 0.02));
            await new ScheduleRunner(_schedule, this).RunAsync();
            world.Release(this);
            owner.Start();
        }
        catch (Exception e)
        {
            world.Verdicts.Add("exception", $"{e}");
        }
    }

    private bool Apply(ScheduleRecord record, long revision, bool needsLock, bool isUnknown)
    {
        if (revision != world.Stored.Revision && world.Bug != ScheduleBug.WritesWithoutRevision)
        {
            return false;
        }
        if (needsLock && world.Holder != this && world.Bug != ScheduleBug.WritesWithoutLock)
        {
            world.Reached.Add(ScheduleSituation.WriteWasFenced);
            return false;
        }
        if (isUnknown)
        {
            world.Reached.Add(ScheduleSituation.UnknownWriteTookEffect);
        }
        if (record.Running?.TakenRequest is not null && world.Bug != ScheduleBug.KeepsRequest)
        {
            world.Request = null;
        }
        world.Store(record, this);
        return true;
    }

    private ScheduleRecord WithBug(ScheduleRecord record) => (world.Bug, world.Stored.Record) switch
    {
        (ScheduleBug.ForgetsClockDelay, _) when record.Running is not null => record with { ClockDelay = default },
        (ScheduleBug.NewExpressionCountsFromLastRun, { LastRun: { } last } old)
            when old.Expression != record.Expression && record.Running is null =>
            record with { Next = _schedule.Timetable.After(last) },
        (ScheduleBug.IgnoresSummerTime, _) when record.Running is { Attempt: 1, Request: null, FailedAt: null } claim =>
            record with { Next = new Timetable(record.Expression, "Etc/GMT-1").After(claim.Time) },
        (ScheduleBug.DropsMissed, { } old) when record.Newest?.Outcome == RunOutcome.Missed =>
            record with { History = old.History },
        (ScheduleBug.ForgetsFailures, _) when record.Running is { FailedAt: null } claim =>
            record with { Running = claim with { Failures = 0 } },
        _ => record,
    };

    private async Task<T> AnswerAsync<T>(T answer)
    {
        var isLost = owner.IsIsolated;
        if (!isLost && world.Stored.Record is { Running: null } idle && idle.Next > world.Now.AddMinutes(2))
        {
            return answer; // The reads between the occurrences would take most of the processor time.
        }
        await DelayAsync(world.Seconds(0.001, 0.02));
        return isLost ? throw new SynodException("no answer") : answer;
    }

    private Task DelayAsync(TimeSpan time, bool isCancellable = false)
    {
        Check.That(Environment.CurrentManagedThreadId == _thread); // Otherwise a seed would not repeat its run.
        var wait = new TaskCompletionSource();
        _cancellable = isCancellable ? wait : null;
        world.Scheduler.After(time, () => Resume(wait));
        return wait.Task;
    }

    private void Resume(TaskCompletionSource wait)
    {
        if (world.Now < owner.FrozenUntil)
        {
            world.Scheduler.After(owner.FrozenUntil - world.Now, () => Resume(wait));
        }
        else if (!_isDead)
        {
            wait.TrySetResult();
        }
    }
}
