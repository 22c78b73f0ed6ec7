using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Outages;

/// <summary>Stops all nodes, and starts them again from their disks or from a backup.</summary>
internal sealed class Outage(NodeWorld world, OperatorTools tools, Chance chance)
{
    private Instant _stoppedAt;

    /// <summary>For how long no node has run, in all ended outages.</summary>
    public TimeSpan Downtime { get; private set; }

    public int Restarts { get; private set; }

    public int Restores { get; private set; }

    public async Task<byte[]> BackUpAsync()
    {
        byte[]? backup = null;
        await tools.RetryAsync("no backup succeeds", async () =>
            chance.Pick(tools.Members) is { IsReady: true, Process: { } source }
            && (backup = await source.CallAsync(ClusterChanges.BackUpAsync)) is not null);
        return backup!;
    }

    public async Task StopAsync()
    {
        foreach (var member in tools.Shuffled())
        {
            if (chance.OneIn(3))
            {
                await member.TerminateAsync();
            }
            member.Stop();
        }
        _stoppedAt = world.Scheduler.Now;
    }

    /// <param name="millisecondsBetweenMax">The longest time between the starts of two members.</param>
    public async Task RestartAsync(int millisecondsBetweenMax)
    {
        Restarts++;
        Downtime += world.Scheduler.Now - _stoppedAt;
        foreach (var member in tools.Shuffled())
        {
            tools.Start(member, [.. world.Stores]);
            await world.Routines.DelayAsync(chance.Between(0, millisecondsBetweenMax));
        }
        await tools.ReadyAsync(tools.Members);
    }

    public Task RestoreAsync(byte[] backup)
    {
        Restores++;
        Downtime += world.Scheduler.Now - _stoppedAt;
        return tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup));
    }

    public static StoreAt? Find(NodeMachine member, StoreName store) =>
        member.Process is { IsServing: true } process ? process.Find(store) : null;
}
