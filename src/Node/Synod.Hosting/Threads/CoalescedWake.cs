namespace Synod.Hosting.Threads;

/// <summary>
/// Wakes an actor once for a burst of requests. Requests that arrive in one packet are queued in the thread pool
/// together. If the first one woke the actor, the actor would run a whole turn for it alone, with its own packets and
/// sync, while the others wait for a processor. So the wake is a work item too, behind the requests that are already
/// queued. Within a <see cref="Burst"/>, it happens at the end of the burst instead.
/// </summary>
internal sealed class CoalescedWake(Action wake) : IThreadPoolWorkItem
{
    private int _isQueued;

    /// <summary>Wakes the actor soon. Any thread may call it.</summary>
    public void Request()
    {
        if (!Burst.TryDelay(wake) && Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <inheritdoc/>
    public void Execute()
    {
        // Reset the flag before the wake. A request that is posted later then causes another wake.
        Interlocked.Exchange(ref _isQueued, 0);
        wake();
    }
}
