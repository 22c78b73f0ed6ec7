using Synod.Paxos;

namespace Synod.Simulation.WholeNodes.Life;

/// <summary>
/// Skips idle time. All machines stand still while their clocks go on, so every timer is overdue afterwards, and
/// leaders are often replaced. The skip pauses at each distant instant that a judge waits for.
/// </summary>
internal sealed class Calendar(NodeWorld world)
{
    /// <summary>The cluster runs for this long at each pause.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan Distant = TimeSpan.FromMinutes(30);

    private readonly List<Instant> _appointments = [];
    private TimeSpan _skipped;

    /// <summary>The time on a clock that has missed all skips.</summary>
    public Instant Awake => new(Now.Nanoseconds - (_skipped.Ticks * 100));

    private Instant Now => world.Scheduler.Now;

    public async Task DelayUntilAsync(Instant end)
    {
        if (end - Now > Distant)
        {
            _appointments.Add(end);
        }
        await world.Routines.DelayAsync(end > Now ? end - Now : TimeSpan.Zero);
        _appointments.Remove(end);
    }

    /// <summary>Waits until the cluster has run for a time.</summary>
    public async Task DelayAwakeAsync(TimeSpan time)
    {
        for (var end = Awake + time; end - Awake > TimeSpan.Zero;)
        {
            await world.Routines.DelayAsync(end - Awake);
        }
    }

    public async Task SkipToAsync(Instant end)
    {
        while (Now < end)
        {
            var time = _appointments.Where(each => each > Now).Append(end).Min() - Now;
            _skipped += time;
            world.Scheduler.Skip(time);
            foreach (var machine in world.Machines)
            {
                machine.Process?.SetWallClock(); // Otherwise the next restart would move it by the drift of a day.
            }
            await world.Routines.DelayAsync(1); // The routines take the new time in their next turn.
            await world.Routines.DelayAsync(Now < end ? Pause : TimeSpan.Zero);
        }
    }
}
