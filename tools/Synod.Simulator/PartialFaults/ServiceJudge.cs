using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.PartialFaults;

/// <summary>Judges that clients are served during a fault, and are sent to members that serve.</summary>
internal sealed class ServiceJudge(JudgedCluster cluster)
{
    /// <summary>The time in which the cluster must have moved its leaders and clients away from a fault.</summary>
    private static readonly TimeSpan SettlesWithin = TimeSpan.FromSeconds(10);

    /// <summary>A member without a disk can serve until its queues are full.</summary>
    private static readonly TimeSpan QueuesFillWithin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan OverloadLasts = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    public bool HasJudgedMajority { get; private set; }

    /// <summary>Guarantee 7, for clients of the sound members, of the sentinels, and of a load balancer.</summary>
    public async Task RequireServiceAsync(ActiveFault fault)
    {
        await cluster.DelayUntilAsync(fault.BeganAt + SettlesWithin);
        var sound = cluster.Running().FindAll(fault.Spares);
        await cluster.RequireWritesAsync("majority", $"through sound members beside {fault.Machine}", sound);
        await FollowSentinelAsync(sound[0]);
        await cluster.World.Routines.DelayAsync(QueuesFillWithin);
        await FollowSentinelAsync(sound[^1]);
        await RequireHonestChecksAsync();
        HasJudgedMajority = true;
    }

    /// <summary>No member can do better than another, so each must stay in the load balancer.</summary>
    public Task RequireAllReadyAsync() => Task.WhenAll(cluster.Running().Select(async member =>
    {
        for (var end = cluster.Now + OverloadLasts; cluster.Now < end;)
        {
            if (await cluster.StatusAsync(member) is not { Phase: NodePhase.Ready } || await FailsCheckAsync(member))
            {
                cluster.Complain("overload", $"{member} leaves the load balancer");
            }
            await cluster.World.Routines.DelayAsync(CheckEvery);
        }
    }));

    /// <summary>Each member must answer a write, or fail the check.</summary>
    private Task RequireHonestChecksAsync() => Task.WhenAll(cluster.Running().Select(async member =>
    {
        if (!await cluster.SucceedsAsync(
                JudgedCluster.AnswerWithin, async () => await FailsCheckAsync(member) || await WriteAsync(member))
            && !await FailsCheckAsync(member))
        {
            cluster.Complain("balancer", $"{member} passes the check for Redis, and answers no write");
        }
    }));

    /// <summary>The client gives up a write that hangs, and asks again, as it would after an event.</summary>
    private async Task FollowSentinelAsync(NodeMachine sentinel)
    {
        NodeMachine? master = null;
        var writes = new List<Task<bool>>();
        for (var end = cluster.Now + JudgedCluster.AnswerWithin; cluster.Now < end;)
        {
            master = await cluster.Redis.MasterAsync(sentinel);
            writes.Add(WriteAsync(master));
            if (await cluster.World.Routines.UntilAsync(
                CheckEvery, () => writes.Exists(static write => write is { IsCompleted: true, Result: true })))
            {
                return;
            }
        }
        cluster.Complain("sentinel", $"{sentinel} names {master?.ToString() ?? "no master"}, and no write succeeds");
    }

    private Task<bool> WriteAsync(NodeMachine? member) =>
        cluster.Client.WriteAsync(member, StoreName.Registers, StoreClient.ShortBytes);

    private async Task<bool> FailsCheckAsync(NodeMachine member) => !await cluster.Redis.PassesCheckAsync(member);
}
