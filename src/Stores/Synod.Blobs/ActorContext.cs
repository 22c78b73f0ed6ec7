using System.Collections.Concurrent;
using Synod.Paxos;

namespace Synod.Blobs;

/// <summary>
/// Runs async methods inside the turns of one actor, with the time that the host passes in. They need no locks, and the
/// simulator repeats them exactly. Each queued item continues an operation, so the limits on operations bound the
/// queue.
/// </summary>
internal sealed class ActorContext(Action wake) : SynchronizationContext
{
    private readonly ConcurrentQueue<(SendOrPostCallback Run, object? State)> _ready = new();
    private readonly PriorityQueue<TaskCompletionSource, Instant> _timers = new();

    public Instant Now { get; private set; }

    public override void Post(SendOrPostCallback d, object? state)
    {
        _ready.Enqueue((d, state));
        wake();
    }

    /// <summary>Runs a method on the actor. Any thread may call it.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        var started = new TaskCompletionSource<Task<T>>();
        Post(_ => started.SetResult(work()), null);
        return await started.Task.Unwrap();
    }

    /// <summary>Starts a method that has no caller. Its exception ends a later turn, and thereby the actor.</summary>
    public async void Start(Func<Task> work)
    {
        Check.That(Current == this);
        await work();
    }

    public Task DelayAsync(TimeSpan time)
    {
        var timer = new TaskCompletionSource();
        _timers.Enqueue(timer, Now + time);
        return timer.Task;
    }

    /// <summary>Runs all that is due and then <paramref name="last"/>. Returns when the next turn is due.</summary>
    public Instant Turn(Instant now, Func<Instant> last)
    {
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            Now = now;
            for (var left = _ready.Count; left > 0 && _ready.TryDequeue(out var item); left--)
            {
                item.Run(item.State);
            }
            while (_timers.TryPeek(out _, out var due) && due <= now)
            {
                _timers.Dequeue().SetResult();
            }
            var next = last();
            return !_ready.IsEmpty ? now : _timers.TryPeek(out _, out var first) ? Instant.Min(first, next) : next;
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }
}
