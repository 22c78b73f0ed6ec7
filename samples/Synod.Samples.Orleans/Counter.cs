namespace Synod.Samples.Orleans;

/// <summary>Counts visits, and the ticks of its reminder. It moves to another silo when its silo ends.</summary>
public interface ICounter : IGrainWithStringKey
{
    Task<Tally> StartReminderAsync();

    /// <summary>A visit has an id, so it counts once although a caller without an answer repeats it.</summary>
    Task<Tally> VisitAsync(string id);

    Task<Tally> ReadAsync();
}

[GenerateSerializer]
public sealed record Tally(int Visits, int Ticks, int ProcessId);

[GenerateSerializer]
public sealed class CounterState
{
    [Id(0)]
    public HashSet<string> Visits { get; set; } = [];

    [Id(1)]
    public int Ticks { get; set; }
}

/// <summary>An ordinary grain, which knows nothing about Synod.</summary>
internal sealed class Counter([PersistentState("counter")] IPersistentState<CounterState> stored)
    : Grain, ICounter, IRemindable
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    public async Task<Tally> StartReminderAsync()
    {
        await this.RegisterOrUpdateReminder("tick", Period, Period);
        return await ReadAsync();
    }

    public async Task<Tally> VisitAsync(string id)
    {
        stored.State.Visits.Add(id);
        await stored.WriteStateAsync();
        return await ReadAsync();
    }

    public Task<Tally> ReadAsync() =>
        Task.FromResult(new Tally(stored.State.Visits.Count, stored.State.Ticks, Environment.ProcessId));

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        stored.State.Ticks++;
        return stored.WriteStateAsync();
    }
}
