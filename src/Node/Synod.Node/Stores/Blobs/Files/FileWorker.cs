using Synod.Node.Machines;
using Synod.Paxos;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>Runs file operations in the order of their arrival. The limits of the callers bound the queue.</summary>
internal sealed class FileWorker : IDisposable
{
    private readonly Queue<Action> _queue = [];
    private readonly IActor _actor;
    private bool _isDisposed;

    public FileWorker(Machine machine, Action<IActor, Exception> failed)
    {
        _actor = machine.CreateActor("chunk-files", Turn, failed);
        _actor.Start();
    }

    /// <returns>False after the disposal.</returns>
    public bool TryAdd(Action work)
    {
        lock (_queue)
        {
            if (!_isDisposed)
            {
                _queue.Enqueue(work);
                _actor.Wake();
            }
            return !_isDisposed;
        }
    }

    /// <summary>Completes the queue, so that no deletion runs after the directory is unlocked.</summary>
    public void Dispose()
    {
        lock (_queue)
        {
            _isDisposed = true;
        }
        _actor.Stop(Timeout.InfiniteTimeSpan);
        _actor.Dispose();
    }

    private Instant Turn(Instant now)
    {
        while (Take() is { } work)
        {
            work();
        }
        return Instant.Never;
    }

    private Action? Take()
    {
        lock (_queue)
        {
            return _queue.TryDequeue(out var work) ? work : null;
        }
    }
}
