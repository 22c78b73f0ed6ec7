using Synod.Registers.Queues;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// Runs the functions of several updates one after another, and writes the last result with one compare-and-set. They
/// run again only after a certain refusal, so each takes effect at most once.
/// </summary>
/// <param name="calls">The registers.</param>
/// <param name="key">The key.</param>
/// <param name="contender">Names its place among the contenders.</param>
/// <param name="isShared">Whether other updates can join, so that a slow function must leave.</param>
internal sealed class UpdateBatch(ValueCalls calls, ReadOnlyMemory<byte> key, ulong contender, bool isShared)
{
    private const int UpdatesMax = 256;

    /// <summary>A slower function continues alone. After this time, a step also begins no further function.</summary>
    private static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(10);

    /// <summary>The time for the functions, during which the batch keeps its place among the contenders.</summary>
    private static readonly TimeSpan ComputeMax = 3 * SlowAfter;

    private readonly TimeProvider _time = calls.Host.Time;
    private readonly List<PendingUpdate> _updates = [];
    private ValueAnswer? _known;
    private TimeSpan? _lastRoundTrip;

    /// <summary>The shorter of the last two, so that one wait for a frozen voter does not prolong the place.</summary>
    private TimeSpan _roundTrip;

    /// <summary>The answer for an update whose time is over.</summary>
    private ValueAnswer _obstacle = ValueAnswer.Of(RegisterFailure.TooManyRequests);

    public bool IsEmpty => _updates.Count == 0;

    public bool HasRoom => _updates.Count < UpdatesMax;

    public void Add(PendingUpdate update)
    {
        if (IsOverdue(update))
        {
            update.End.TrySetResult(_obstacle);
        }
        else
        {
            _updates.Add(update);
        }
    }

    /// <summary>Makes one request.</summary>
    public async Task StepAsync()
    {
        if (_known is { } known)
        {
            await WriteAsync(known);
        }
        else
        {
            var answer = await SendAsync(() => calls.ReadAsync(key, CancellationToken.None));
            if (answer.Status == ValueStatus.Done)
            {
                _known = answer;
            }
            else
            {
                Fail(_updates, answer);
            }
        }
        _updates.RemoveAll(static update => update.End.Task.IsCompleted);
    }

    /// <summary>Waits for a running step or function, and then ends the remaining updates.</summary>
    public async Task FinishAsync(Task running)
    {
        await running;
        while (!IsEmpty)
        {
            await StepAsync();
        }
    }

    private async Task WriteAsync(ValueAnswer known)
    {
        var began = _time.GetTimestamp();
        var chain = await ComputeAsync(known, began);
        if (chain.FindLast(static update => update.Writes) is not { } last)
        {
            _known = null;
            return;
        }
        var isSlow = _time.GetElapsedTime(began) > ComputeMax;
        var change = new ValueChange(ValueOperation.Update)
        {
            ExpectedVersion = known.Version,
            TimeToLive = chain.FindLast(static update => update is { Writes: true, TimeToLive: not null })?.TimeToLive,
            Contender = new Contender(contender, isSlow ? TimeSpan.Zero : ComputeMax + (2 * _roundTrip)),
        };
        var answer = await SendAsync(() => calls.ChangeAsync(key, change, last.Result, CancellationToken.None));
        switch (answer.Status)
        {
            case ValueStatus.Done:
                _known = answer with { Value = last.Result };
                chain.ForEach(static update => update.Confirm());
                break;
            case ValueStatus.Conflict when isSlow && !isShared && !IsOverdue(last):
                await Task.Delay(BackOffOf(last), _time);
                break;
            case ValueStatus.Conflict or ValueStatus.OutOfTurn:
                _known = answer.Status == ValueStatus.Conflict ? answer : known;
                Fail(_updates.FindAll(IsOverdue), new ValueAnswer(ValueStatus.Conflict));
                break;
            case ValueStatus.Failed when answer.Failure == RegisterFailure.NoMemory && chain.Count > 1:
                // A full store still takes those that need no further memory.
                chain.ForEach(update => Separate(update, Task.CompletedTask));
                break;
            default:
                Fail(chain, answer);
                break;
        }
    }

    /// <summary>Returns the updates whose results hold if the register still has the known value.</summary>
    private async Task<List<PendingUpdate>> ComputeAsync(ValueAnswer known, long began)
    {
        List<PendingUpdate> chain = [];
        var value = known.Version == 0 ? default(ReadOnlyMemory<byte>?) : known.Value;
        foreach (var update in _updates.ToArray().Where(static update => !update.End.Task.IsCompleted))
        {
            if (chain.Count > 0 && _time.GetElapsedTime(began) > SlowAfter)
            {
                break;
            }
            if (!await TryRunAsync(update, value))
            {
                continue;
            }
            if (update.Writes)
            {
                value = update.Result;
                chain.Add(update);
            }
            else if (chain.Count == 0 && update.PrecedesRead)
            {
                update.Confirm();
            }
            else
            {
                chain.Add(update); // Its exception can rest on a value that is outdated, or is never written.
            }
        }
        return chain;
    }

    /// <summary>Returns false if the update has left this batch, or was cancelled.</summary>
    private async Task<bool> TryRunAsync(PendingUpdate update, ReadOnlyMemory<byte>? value)
    {
        if (update.HasResultFor(value))
        {
            return true;
        }
        var run = calls.Host.RunAsync(() => update.Run(value));
        while (!run.IsCompleted)
        {
            await run.WaitAsync(isShared ? SlowAfter : Timeout.InfiniteTimeSpan, _time).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (update.IsRunning)
            {
                Separate(update, run);
                return false;
            }
        }
        return !update.End.Task.IsCompleted;
    }

    private void Separate(PendingUpdate update, Task run)
    {
        _updates.Remove(update);
        var alone = new UpdateBatch(calls, key, calls.Host.NextRandom(), isShared: false);
        alone._updates.Add(update);
        _ = alone.FinishAsync(run);
    }

    private async Task<ValueAnswer> SendAsync(Func<Task<ValueAnswer>> send)
    {
        _known = null;
        _updates.ForEach(static update => update.PrecedesRead = true);
        var sent = _time.GetTimestamp();
        var answer = await send();
        var took = _time.GetElapsedTime(sent);
        _roundTrip = _lastRoundTrip < took ? _lastRoundTrip.Value : took;
        _lastRoundTrip = took;
        return answer;
    }

    private void Fail(List<PendingUpdate> updates, ValueAnswer answer)
    {
        _obstacle = answer.Failure == RegisterFailure.Unknown ? ValueAnswer.Of(RegisterFailure.NoQuorum) : answer;
        updates.ForEach(update => update.End.TrySetResult(answer));
    }

    /// <summary>Otherwise each write would make all slow functions of its key run again, and fill the pool.</summary>
    private TimeSpan BackOffOf(PendingUpdate update)
    {
        var waited = _time.GetElapsedTime(update.Began);
        var ticksMax = Math.Min(waited.Ticks, (calls.Host.RequestTimeout - waited).Ticks);
        return TimeSpan.FromTicks((long)(calls.Host.NextRandom() % (ulong)Math.Max(1, ticksMax)));
    }

    private bool IsOverdue(PendingUpdate update) => _time.GetElapsedTime(update.Began) >= calls.Host.RequestTimeout;
}
