using System.Collections.Concurrent;

namespace Synod.Testing;

/// <summary>Timers whose time passes only when the test says so.</summary>
internal sealed class ManualTimers : TimeProvider
{
    private readonly ConcurrentDictionary<ManualTimer, bool> _running = new();

    public int Count => _running.Count;

    /// <summary>The number of transfers that a channel watches for a stall.</summary>
    public int Periodic => _running.Keys.Count(static timer => timer.Period > TimeSpan.Zero);

    public static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            await Task.Delay(1, patience.Token);
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ManualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Lets time pass for the timers that run now.</summary>
    public void Pass(int seconds)
    {
        foreach (var timer in _running.Keys)
        {
            for (var i = 0; i < seconds && _running.ContainsKey(timer); i++)
            {
                timer.PassSecond();
            }
        }
    }

    private sealed class ManualTimer(ManualTimers owner, Action fire) : ITimer
    {
        private TimeSpan _left;

        public TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            (_left, Period) = (dueTime, period);
            return dueTime < TimeSpan.Zero ? owner._running.TryRemove(this, out _) : owner._running.TryAdd(this, true);
        }

        public void PassSecond()
        {
            if ((_left -= TimeSpan.FromSeconds(1)) <= TimeSpan.Zero)
            {
                Change(Period > TimeSpan.Zero ? Period : Timeout.InfiniteTimeSpan, Period);
                fire();
            }
        }

        public void Dispose() => owner._running.TryRemove(this, out _);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
