using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Growth;

/// <summary>Whole nodes without faults, whose work is counted.</summary>
internal sealed class MeteredCluster
{
    /// <summary>Links and disks are quick, so that few heartbeats fall into a request.</summary>
    private static readonly TimeSpan Latency = TimeSpan.FromMicroseconds(100);

    /// <summary>The time in which the other members finish a request that has its answer.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan Awake = TimeSpan.FromSeconds(4);

    public MeteredCluster(Suite suite)
    {
        var options = suite.Options;
        // The unused part of a large segment would hide the data among the bytes that are read.
        options.Journal = new() { SegmentBytes = 1 << 20, BatchBytesMax = 256 << 10, WriteBytesMax = 512 << 10 };
        World = new NodeWorld(seed: 1, options: options);
        Tools = new OperatorTools(World, new Chance(1));
        Time = new ProcessTime(World);
        World.Stores.AddRange(suite.Stores);
        foreach (var (_, _, link) in World.Network.All())
        {
            link.DelayLeast = link.DelayMost = Latency;
        }
        foreach (var machine in World.Machines)
        {
            machine.Conditions.SyncLeast = machine.Conditions.SyncMost = Latency;
        }
    }

    public NodeWorld World { get; }

    public OperatorTools Tools { get; }

    public TimeProvider Time { get; }

    /// <summary>The member that gets the requests: the last one, which is a learner if the cluster has any.</summary>
    public NodeProcess Entry => Tools.Members[^1].Process!;

    public Task RestAsync() => World.Routines.DelayAsync(Awake);

    public async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await World.Routines.DelayAsync(Settling / 5);
        }
    }

    public async Task<long[]> CountAsync(Func<Task> work)
    {
        await World.Routines.DelayAsync(Settling);
        var before = ReadCounters();
        await work();
        await World.Routines.DelayAsync(Settling);
        return [.. ReadCounters().Zip(before, static (end, start) => end - start)];
    }

    /// <summary>Restarts a follower, which misses nothing.</summary>
    public async Task RestartAsync()
    {
        var log = World.Stores.FirstOrDefault(static store => store.HasLog, StoreName.Keys);
        var member = Tools.Members.First(
            each => each.Process!.Find(log)!.Log!.Status is var status && status.Leader != status.Self);
        await member.TerminateAsync();
        Tools.Start(member);
        // Each restart is counted for the same time. Otherwise the heartbeats of a longer wait would look like growth.
        var period = RestAsync();
        await Tools.ReadyAsync(member);
        await period;
    }

    /// <summary>Adds a member, and waits until it has its vote and its data.</summary>
    public async Task AddVoterAsync()
    {
        var added = await Tools.AddLearnerAsync();
        await Tools.PromoteAsync(added);
        await Tools.ReadyAsync(added);
        await RestAsync();
    }

    /// <summary>Skips ten minutes, and runs all timers that are due. Heartbeats would hide any other work.</summary>
    public async Task IdleAsync()
    {
        await new Calendar(World).SkipToAsync(World.Scheduler.Now + TimeSpan.FromMinutes(10));
        await RestAsync();
    }

    public async Task IdleForAnHourAsync()
    {
        for (var end = World.Scheduler.Now + TimeSpan.FromHours(1); World.Scheduler.Now < end;)
        {
            await IdleAsync();
        }
    }

    /// <summary>The totals, in the order of <see cref="Counter"/>.</summary>
    private long[] ReadCounters() =>
    [
        World.Network.All().Sum(static link => link.Conditions.Line.Bytes),
        World.Machines.Sum(static machine => machine.Disk.WrittenBytes),
        World.Machines.Sum(static machine => machine.Disk.ReadBytes),
        GC.GetAllocatedBytesForCurrentThread(),
        Steps.Calls,
        Steps.LoopRounds,
    ];
}
