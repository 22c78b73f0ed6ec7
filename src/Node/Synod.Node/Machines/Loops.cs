using Synod.Paxos;

namespace Synod.Node.Machines;

/// <summary>Runs async methods until it is disposed.</summary>
/// <param name="machine">Has the clock.</param>
/// <param name="failed">Gets the exception that has ended one of them.</param>
internal sealed class Loops(Machine machine, Action<Exception> failed) : IAsyncDisposable
{
    /// <summary>A shorter delay ends at once, so the loop would never return to its caller.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];

    public void Start(Func<CancellationToken, Task> loop) => _running.Add(RunAsync(loop));

    /// <summary>Repeats a step at the multiples of an interval, so that all loops wake the pool together.</summary>
    public void Repeat(TimeSpan interval, Func<CancellationToken, Task> step) => Start(async stop =>
    {
        while (true)
        {
            await Task.Delay(AtLeastMin(PauseUntilMultipleOf(interval)), machine.Time, stop);
            await step(stop);
        }
    });

    public void Repeat(TimeSpan interval, Action step) => Repeat(interval, _ =>
    {
        step();
        return Task.CompletedTask;
    });

    /// <summary>Repeats a step that never blocks. It wakes fewer threads of an idle node.</summary>
    public void RepeatShort(TimeSpan interval, Action step)
    {
        Start(stop => machine.PollAsync(AtLeastMin(interval), StepAndGoOn, stop));

        bool StepAndGoOn()
        {
            step();
            return false;
        }
    }

    /// <summary>Runs a step whenever a check that never blocks finds work for it.</summary>
    public void RepeatIf(TimeSpan interval, Func<bool> hasWork, Func<CancellationToken, Task> step) =>
        Start(async stop =>
        {
            while (true)
            {
                await machine.PollAsync(AtLeastMin(interval), hasWork, stop);
                await step(stop);
            }
        });

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            Cancel();
            await Task.WhenAll(_running);
            _stop.Dispose();
        }
    }

    private static TimeSpan AtLeastMin(TimeSpan pause) => pause > PauseMin ? pause : PauseMin;

    /// <summary>It is at least half an interval, because a timer can fire just before its multiple.</summary>
    private TimeSpan PauseUntilMultipleOf(TimeSpan interval)
    {
        var earliest = machine.Now - default(Instant) + (interval / 2);
        return (interval / 2) + interval - TimeSpan.FromTicks(earliest.Ticks % interval.Ticks);
    }

    private void Cancel() => _stop.Cancel();

    private async Task RunAsync(Func<CancellationToken, Task> loop)
    {
        try
        {
            await loop(_stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The owner stops.
        }
#pragma warning disable CA1031 // The owner decides what a broken loop means.
        catch (Exception e)
#pragma warning restore CA1031
        {
            failed(e);
        }
    }
}
