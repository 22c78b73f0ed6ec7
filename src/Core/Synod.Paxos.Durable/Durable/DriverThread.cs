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
    private readonly Thread _thread;
    private readonly OperationCanceledException _shutdown = new("Its thread has ended.");

    /// <summary>Only the driver's thread uses it.</summary>
    private readonly List<Exception> _ofCallbacks = [];

    /// <summary>The first failure, or null after <see cref="Dispose"/>.</summary>
    private readonly TaskCompletionSource<Exception?> _end = new();
    private volatile bool _isDisposed;
    private volatile bool _hasTurned;

    /// <summary>Then no request is open, so the callback may take as long as it likes.</summary>
    private volatile bool _isDisposedByCallback;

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
    /// <exception cref="InvalidOperationException">The driver has had a thread before.</exception>
    public DriverThread(Driver driver, Action<TimeSpan> wait, Action<Exception>? failed = null)
    {
        ArgumentNullException.ThrowIfNull(driver);
        ArgumentNullException.ThrowIfNull(wait);
        if (!driver.TryReserveForThread())
        {
            throw new InvalidOperationException(
                "This driver has a thread, or has had one. For a restart, reopen its store for a new driver.");
        }
        _driver = driver;
        _wait = wait;
        failed ??= failure => throw new InvalidOperationException($"The member {driver.Self} has stopped.", failure);
        _thread = new Thread(Run) { Name = $"Synod driver {driver.Self}", IsBackground = true };
        _thread.Start();
        new Thread(() => Watch(failed)) { Name = $"Synod watch {driver.Self}" }.Start();
    }

    /// <summary>
    /// Ends the turns and the open requests. Dispose the store and the transport afterwards. Any other thread may
    /// call it, and so may the callback of a request. The transport and the state machine must not.
    /// </summary>
    public void Dispose()
    {
        _isDisposed = true;
        if (Thread.CurrentThread == _thread)
        {
            _isDisposedByCallback = true;
            _ofCallbacks.AddRange(_driver.Stop(_shutdown));
        }
        else
        {
            _end.Task.Wait();
        }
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
            failure = e.InnerException == _shutdown ? null : e;
        }
        _ofCallbacks.AddRange(_driver.Stop(failure ?? _shutdown));
        _end.TrySetResult(failure ?? (_ofCallbacks.Count > 0 ? new AggregateException(_ofCallbacks) : null));
    }

    private void Watch(Action<Exception> failed)
    {
        var interval = _driver.FailureTimeout;
        for (var checks = 0; !_end.Task.Wait(interval); _hasTurned = false)
        {
            checks = _hasTurned || _driver.IsWriting || _isDisposedByCallback ? 0 : checks + 1;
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
