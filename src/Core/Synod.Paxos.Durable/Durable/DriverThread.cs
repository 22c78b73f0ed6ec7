using System.Diagnostics;
using Synod.Paxos.Drivers;

namespace Synod.Storage.Durable;

/// <summary>
/// Runs the turns of a driver on a thread of its own. A second thread watches it, because a driver has no clock, and so
/// cannot notice that a turn never ends.
/// </summary>
public sealed class DriverThread : IDisposable
{
    /// <summary>Checks are counted instead of time, so that a pause of the whole process is no stall.</summary>
    private const int ChecksWithoutTurnMax = 10;

    private readonly Driver _driver;
    private readonly Action<TimeSpan> _wait;

    /// <summary>The first failure, or null after <see cref="Dispose"/>.</summary>
    private readonly TaskCompletionSource<Exception?> _end = new();
    private volatile bool _isDisposed;
    private volatile bool _hasTurned;

    /// <summary>Starts the threads. They keep the process alive until they end.</summary>
    /// <param name="driver">A log or a register.</param>
    /// <param name="wait">
    /// Returns when a frame has arrived, or after the given time. <see cref="Thread.Sleep(TimeSpan)"/> works too, but
    /// delays each message.
    /// </param>
    /// <param name="failed">
    /// Gets the exception that has stopped the driver. It is a <see cref="TimeoutException"/> if anything but the store
    /// blocks for ten times <see cref="DriverOptions.FailureTimeout"/>; the open requests then end only when the call
    /// returns. Without this argument, the exception ends the process.
    /// </param>
    public DriverThread(Driver driver, Action<TimeSpan> wait, Action<Exception>? failed = null)
    {
        ArgumentNullException.ThrowIfNull(driver);
        ArgumentNullException.ThrowIfNull(wait);
        _driver = driver;
        _wait = wait;
        failed ??= failure => throw new InvalidOperationException($"The member {driver.Self} has stopped.", failure);
        new Thread(Run) { Name = $"Synod driver {driver.Self}", IsBackground = true }.Start();
        new Thread(() => Watch(failed)) { Name = $"Synod watch {driver.Self}" }.Start();
    }

    /// <summary>Waits for the end of the turn, and ends the open requests. Dispose the store afterwards.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _end.Task.Wait();
    }

    private void Run()
    {
        Exception? failure = null;
        try
        {
            var clock = Stopwatch.StartNew();
            while (!_isDisposed && !_end.Task.IsCompleted)
            {
                _wait(_driver.Turn(clock.Elapsed));
                _hasTurned = true;
            }
        }
        catch (Exception e)
        {
            failure = e;
        }
        var ofCallbacks = _driver.Stop(failure ?? new OperationCanceledException("Its thread has ended."));
        _end.TrySetResult(failure ?? (ofCallbacks.Count > 0 ? new AggregateException(ofCallbacks) : null));
    }

    private void Watch(Action<Exception> failed)
    {
        var interval = _driver.FailureTimeout;
        for (var checks = 0; !_end.Task.Wait(interval); _hasTurned = false)
        {
            checks = _hasTurned || _driver.IsWriting ? 0 : checks + 1;
            if (checks == ChecksWithoutTurnMax)
            {
                _end.TrySetResult(new TimeoutException(
                    $"No turn has ended for {(checks * interval).TotalSeconds} seconds. Send and Receive must not "
                    + "wait, and no callback may wait for a request. For a slow state machine, raise FailureTimeout."));
            }
        }
        if (_end.Task.Result is { } failure)
        {
            failed(failure);
        }
    }
}
