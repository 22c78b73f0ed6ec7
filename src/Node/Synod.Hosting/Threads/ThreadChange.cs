using System.Runtime.CompilerServices;

namespace Synod.Hosting.Threads;

/// <summary>Awaiting it continues behind all queued work of the thread pool. The default continues at once.</summary>
internal readonly struct ThreadChange : ICriticalNotifyCompletion
{
    private readonly bool _isNeeded;

    internal ThreadChange(bool isNeeded) => _isNeeded = isNeeded;

    /// <summary>Whether the thread stays the same.</summary>
    public bool IsCompleted => !_isNeeded;

    /// <summary>For <c>await</c>.</summary>
    public ThreadChange GetAwaiter() => this;

    /// <summary>For <c>await</c>.</summary>
    public void GetResult()
    {
        // There is no result.
    }

    /// <inheritdoc/>
    public void OnCompleted(Action continuation) =>
        ThreadPool.QueueUserWorkItem(static next => next(), continuation, preferLocal: false);

    /// <inheritdoc/>
    public void UnsafeOnCompleted(Action continuation) =>
        ThreadPool.UnsafeQueueUserWorkItem(static next => next(), continuation, preferLocal: false);
}
