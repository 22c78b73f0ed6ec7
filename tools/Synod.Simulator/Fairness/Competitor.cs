using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Fairness;

/// <summary>A client that keeps using the contended keys through one member.</summary>
internal abstract class Competitor(FairnessWorld world, RegisterProcess process, Chance chance)
{
    private readonly TimeSpan _thinkMost = world.Judge.RoundTrip * chance.Pick([0.02, 0.1, 0.1, 1]);

    /// <summary>In a contest for a lock: whether this client keeps the lock once it has it.</summary>
    public bool Holds { get; set; }

    protected FairnessWorld World => world;

    protected RegisterProcess Process => process;

    protected Chance Chance => chance;

    protected bool Rests => world.Registers.ClientsRest || process.IsPaused;

    public async Task RunAsync()
    {
        while (!Rests)
        {
            await StepAsync();
            await WaitAsync(chance.Between(TimeSpan.Zero, _thinkMost));
        }
    }

    protected abstract Task StepAsync();

    protected Task WaitAsync(TimeSpan time) => process.Scheduler.DelayAsync(time);

    protected Task TimeAsync(string name, Func<Task<Answer>> call) => world.Judge.TimeAsync(process, name, call);
}
