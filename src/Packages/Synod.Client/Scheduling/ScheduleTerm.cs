using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Synod.Client.Coordination;

namespace Synod.Client.Scheduling;

/// <summary>Connects a <see cref="ScheduleRunner"/> with the cluster and with the application's job.</summary>
internal sealed class ScheduleTerm : IScheduleTerm, IAsyncDisposable
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly HostedJob _job;
    private readonly Ownership _held;
    private readonly ScheduleReport _report;
    private readonly CancellationToken _stopping;
    private readonly CancellationTokenSource _ended;
    private readonly CancellationTokenSource _disposed = new();
    private Task _overrun = Task.CompletedTask;

    /// <summary>The revision of the store at the last read of the request.</summary>
    private long _requestReadAt;

    public ScheduleTerm(HostedJob job, Ownership held, ScheduleReport report, CancellationToken stopping)
    {
        _job = job;
        _held = held;
        _report = report;
        _stopping = stopping;
        _ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, held.Lost);
    }

    public static string ThisInstance { get; } = $"{Environment.MachineName}, process {Environment.ProcessId}";

    public long Token => _held.FencingToken;

    public string Instance => ThisInstance;

    public bool HasEnded =>
        IsStopping || _held.Lost.IsCancellationRequested || _held.Place.Lease.Ended.IsCancellationRequested;

    public bool IsStopping => _stopping.IsCancellationRequested;

    private Schedule Schedule => _job.Schedule;

    private ScheduleKeys Keys => Schedule.Keys;

    private SynodClient Client => _job.Client;

    private ILogger Log => _job.Log;

    /// <summary>Reads and writes are not cancelled, because a stopping instance still records its last run.</summary>
    public async Task<(ScheduleRecord? Record, long Revision)> ReadAsync()
    {
        if (await Client.Keys.GetAsync(Keys.Record).ConfigureAwait(false) is not { } entry)
        {
            _report.Stored(null);
            return (null, 0);
        }
        var record = ScheduleKeys.RecordOf(entry);
        _report.Stored(record);
        return (record, entry.Revision);
    }

    public async Task<long?> ReadRequestAsync()
    {
        var waiting = await Client.Keys.ListAsync(Keys.Request, _stopping).ConfigureAwait(false);
        _requestReadAt = waiting.Revision;
        return waiting.Entries is [var request] ? request.Revision : null;
    }

    public async Task<bool> IsOverrunAsync() =>
        (await Client.Queue.FindOwnerAsync(Keys.OverrunLock, _stopping).ConfigureAwait(false)).Owner is not null;

    public async Task<TimeBounds> ReadTimeAsync()
    {
        var now = await Client.Clock.ReadAsync(_stopping).ConfigureAwait(false)
            ?? throw new SynodException("no server tells the time at its page /time");
        _report.CheckClocks(now);
        return now;
    }

    public async Task WriteAsync(ScheduleRecord record, long revision, bool needsLock)
    {
        var key = Keys.Record;
        var change = new KeyTransaction().IfRevision(key, revision).Put(key, record.Write()).UseReserve(key);
        if (needsLock)
        {
            change.IfHeld(_held);
        }
        if (record.Running?.TakenRequest is { } request)
        {
            change.IfRevision(Keys.Request, request).Delete(Keys.Request);
        }
        _report.Sending(record);
        (await Client.Keys.CommitAsync(change).ConfigureAwait(false)).EnsureDone();
        _report.Stored(record);
        _report.Works();
    }

    public async Task<RecordedOutcome> RunJobAsync(RunClaim claim)
    {
        var local = Schedule.Timetable.InZone(claim.Time);
        var run = new ScheduledRun(Schedule.IdOf(claim.Time, claim.Request), local, claim.Attempt, _held);
        Log.RunBegins(run.Id, run.Attempt, Token);
        var began = Stopwatch.GetTimestamp();
        var work = Task.Run(() => InvokeAsync(run)); // The job can block its thread.
        await ((Task)work).WaitAsync(_held.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!work.IsCompleted)
        {
            Log.RunLostLock(run.Id);
            _overrun = HoldOverrunLockAsync(_disposed.Token);
        }
        var outcome = RecordedOutcome.Of(claim, await work.ConfigureAwait(false));
        return outcome with { Seconds = Math.Round(Stopwatch.GetElapsedTime(began).TotalSeconds, 3) };
    }

    public async Task WaitAsync(DateTimeOffset now, DateTimeOffset until)
    {
        _report.Works();
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        var time = Client.Clock.WaitAsync(now, until, woken.Token);
        var request = ScheduleKeys.ChangeAsync(Client.Keys, Keys.Request, _requestReadAt, woken.Token);
        var first = await Task.WhenAny(time, request).ConfigureAwait(false);
        await woken.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(time, request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first == request && request.IsFaulted)
        {
            await request.ConfigureAwait(false); // Its exception makes the runner pause.
        }
    }

    public async Task PauseAsync(string reason)
    {
        if (!IsStopping)
        {
            _report.Waits(reason);
        }
        await Task.Delay(RetryDelay, _stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        _report.Stored(null);
        await _disposed.CancelAsync().ConfigureAwait(false);
        await _overrun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It ends by its cancellation.
        _ended.Dispose();
        _disposed.Dispose();
        await _held.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<RunOutcome> InvokeAsync(ScheduledRun run)
    {
        // A source for each run, because callbacks that a job never unregisters would otherwise pile up.
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        using var atEndOfLease = _held.CancelAtEndOfLease(cancellation);
        try
        {
            await _job.RunAsync(run, cancellation.Token).ConfigureAwait(false);
            return RunOutcome.Succeeded;
        }
        catch (Exception e) when (HasEnded)
        {
            Log.RunCancelled(run.Id, e.Message);
            return RunOutcome.Interrupted;
        }
        catch (Exception e)
        {
            Log.RunFailed(run.Id, e);
            return RunOutcome.Failed;
        }
    }

    /// <summary>A job can ignore its cancellation. The next holder waits while this instance can tell it so.</summary>
    private async Task HoldOverrunLockAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                var held = await Client.Locks.AcquireAsync(Keys.OverrunLock, cancellation).ConfigureAwait(false);
                await using (held.ConfigureAwait(false))
                {
                    await Task.Delay(Timeout.InfiniteTimeSpan, held.Lost).WaitAsync(cancellation)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
            catch (SynodException e)
            {
                _report.Waits(e.Message);
                await Task.Delay(RetryDelay, cancellation).ConfigureAwait(false);
            }
        }
    }
}
