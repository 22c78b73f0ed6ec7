using System.Collections.Concurrent;

namespace Synod.Transport.Tests.World;

/// <summary>A clock that does not advance. A test can make all timers elapse.</summary>
internal sealed class StoppedClock : TimeProvider
{
    private readonly ConcurrentDictionary<Timer, (TimeSpan Due, Action Elapse)> _timers = new();

    public int TimerCount => _timers.Count;

    public int CountDueWithin(TimeSpan time) => _timers.Values.Count(timer => timer.Due <= time);

    public override long GetTimestamp() => 0;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(_timers);
        _timers[timer] = (dueTime, () => callback(state));
        return timer;
    }

    public void ElapseAll() => Elapse(int.MaxValue);

    /// <summary>Makes the timers with the shortest times elapse.</summary>
    public void Elapse(int count)
    {
        foreach (var (timer, (_, elapse)) in _timers.ToArray().OrderBy(each => each.Value.Due).Take(count))
        {
            timer.Dispose();
            elapse();
        }
    }

    private sealed class Timer(ConcurrentDictionary<Timer, (TimeSpan Due, Action Elapse)> timers) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => timers.TryRemove(this, out _);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
