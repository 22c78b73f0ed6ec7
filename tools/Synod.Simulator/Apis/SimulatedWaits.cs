using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulator.Apis;

/// <summary>Waits in simulated time, for async clients and for the inputs of an API.</summary>
internal static class SimulatedWaits
{
    private static readonly TimeSpan ResumeCheckInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Runs an input of a process after a delay. It waits during a pause, and a crash discards it.</summary>
    public static void Deliver(this IActorProcess process, TimeSpan delay, Action input) =>
        process.Scheduler.After(delay, () =>
        {
            if (process is { IsRunning: true, IsPaused: true })
            {
                process.Deliver(ResumeCheckInterval, input);
            }
            else if (process.IsRunning)
            {
                input();
            }
        });

    public static Task DelayAsync(this Scheduler scheduler, TimeSpan time)
    {
        var passed = new TaskCompletionSource();
        scheduler.After(time, passed.SetResult);
        return passed.Task;
    }

    /// <summary>Draws a time between two numbers of milliseconds.</summary>
    public static TimeSpan Milliseconds(this Chance chance, double least, double most) =>
        chance.Between(TimeSpan.FromMilliseconds(least), TimeSpan.FromMilliseconds(most));

    /// <summary>The time of a message between a client and a node.</summary>
    public static TimeSpan ClientDelay(this Chance chance) => chance.Milliseconds(0.05, chance.OneIn(16) ? 30 : 1);

    /// <summary>Starts a method that has no caller. Its exception ends the world.</summary>
    public static void Start(this Scheduler scheduler, Func<Task> routine) => scheduler.After(TimeSpan.Zero, () =>
    {
        var running = routine().ConfigureAwait(false).GetAwaiter();
        running.UnsafeOnCompleted(() => scheduler.After(TimeSpan.Zero, running.GetResult));
    });
}
