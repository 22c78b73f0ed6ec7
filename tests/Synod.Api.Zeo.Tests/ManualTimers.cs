using System.Collections.Concurrent;

namespace Synod.Api.Zeo.Tests;

/// <summary>Timers that fire only when the test says so.</summary>
internal sealed class ManualTimers : TimeProvider
{
    private readonly ConcurrentQueue<Action> _callbacks = new();

    public int Count => _callbacks.Count;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _callbacks.Enqueue(() => callback(state));
        return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Fires all timers, the newest first.</summary>
    public void Fire(int times)
    {
        foreach (var callback in _callbacks.Reverse().SelectMany(each => Enumerable.Repeat(each, times)))
        {
            callback();
        }
    }
}
