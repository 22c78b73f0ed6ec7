using Synod.Simulation.Nodes;

namespace Synod.Simulator.Apis;

/// <summary>The clock and the timers of a simulated process, for its APIs.</summary>
internal sealed class ProcessTime(IActorProcess process) : TimeProvider
{
    private static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override long TimestampFrequency => 1_000_000_000;

    public override long GetTimestamp() => process.Clock.Read(process.Scheduler.Now).Nanoseconds;

    public override DateTimeOffset GetUtcNow() => Epoch.AddTicks(process.Scheduler.Now.Nanoseconds / 100);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ProcessTimer(process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class ProcessTimer(IActorProcess process, Action fire) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process.Deliver(dueTime, () =>
                {
                    if (change == _changes)
                    {
                        if (period > TimeSpan.Zero)
                        {
                            Change(period, period);
                        }
                        fire();
                    }
                });
            }
            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
