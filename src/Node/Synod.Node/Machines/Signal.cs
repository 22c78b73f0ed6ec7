namespace Synod.Node.Machines;

/// <summary>Wakes one async method. Any thread may set it, and several calls before a wait count once.</summary>
internal sealed class Signal
{
    private TaskCompletionSource _next = New();

    public void Set()
    {
        // Either this thread sees the next wait, or the woken method sees what this thread has written.
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _next).TrySetResult();
    }

    public async Task WaitAsync(CancellationToken cancellation)
    {
        var next = _next;
        using (cancellation.Register(() => next.TrySetCanceled(cancellation)))
        {
            await next.Task;
        }
        Interlocked.Exchange(ref _next, New());
        cancellation.ThrowIfCancellationRequested();
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
