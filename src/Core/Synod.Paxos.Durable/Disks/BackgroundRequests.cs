namespace Synod.Storage.Disks;

/// <summary>
/// Runs disk requests in order on a thread of its own. It waits on a monitor, because the blocking collections of .NET
/// spin before they sleep. Under load, the spinning took more processor time than the requests.
/// </summary>
internal sealed class BackgroundRequests
{
    private readonly object _gate = new();
    private readonly Queue<DiskRequest> _requests = new();
    private readonly Thread _thread;
    private bool _isStopping;
    private bool _isBusy;

    internal BackgroundRequests(Action<DiskRequest> carryOut)
    {
        _thread = new Thread(() =>
        {
            while (TryTake(out var request))
            {
                carryOut(request);
            }
        })
        { IsBackground = true, Name = "Synod disk background" };
        _thread.Start();
    }

    internal void Add(in DiskRequest request)
    {
        lock (_gate)
        {
            _requests.Enqueue(request);
            Monitor.Pulse(_gate);
        }
    }

    internal void WaitForAll()
    {
        lock (_gate)
        {
            while (_requests.Count > 0 || _isBusy)
            {
                Monitor.Wait(_gate);
            }
        }
    }

    /// <summary>Completes all added requests, then ends the thread.</summary>
    internal void Stop()
    {
        lock (_gate)
        {
            _isStopping = true;
            Monitor.Pulse(_gate);
        }
        _thread.Join();
    }

    private bool TryTake(out DiskRequest request)
    {
        lock (_gate)
        {
            _isBusy = false;
            Monitor.Pulse(_gate); // The owner may wait for all requests.
            while (_requests.Count == 0 && !_isStopping)
            {
                Monitor.Wait(_gate);
            }
            return _isBusy = _requests.TryDequeue(out request);
        }
    }
}
