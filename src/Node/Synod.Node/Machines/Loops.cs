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

    /// <summary>Repeats a step, with a pause before each.</summary>
    public void Repeat(TimeSpan pause, Func<CancellationToken, Task> step) => Start(async stop =>
    {
        while (true)
        {
            await Task.Delay(AtLeastMin(pause), machine.Time, stop);
            await step(stop);
        }
    });

    public void Repeat(TimeSpan pause, Action step) => Repeat(pause, _ =>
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
