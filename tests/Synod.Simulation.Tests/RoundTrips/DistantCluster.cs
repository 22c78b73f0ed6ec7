using Synod.Api.Redis.Changes;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes with quick disks, on links with a fixed delay. Only the script sends requests.</summary>
internal sealed class DistantCluster(NodeWorld world, OperatorTools tools)
{
    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(40);

    public NodeWorld World => world;

    public IReadOnlyList<NodeMachine> Members => tools.Members;

    public NodeMachine Leader => Members.First(Leads);

    public NodeMachine Follower => Members.First(static member => !Leads(member));

    public static void Run(Func<DistantCluster, Task> script, int members = 3, bool hasTree = false)
    {
        var world = new NodeWorld(
            1, options: new() { Founders = members, Function = new RedisChanges(), HasTree = hasTree });
        var tools = new OperatorTools(world, new Chance(1));
        world.Stores.AddRange([StoreName.Registers, StoreName.Objects]);
        foreach (var (_, _, link) in world.Network.All())
        {
            link.DelayLeast = link.DelayMost = RoundTrip / 2;
        }
        foreach (var machine in world.Machines)
        {
            machine.Conditions.SyncMost = machine.Conditions.SyncLeast;
        }

        world.Run(async () =>
        {
            await tools.FoundAsync();
            await world.Routines.DelayAsync(TimeSpan.FromSeconds(3)); // The members announce their versions.
            await script(new DistantCluster(world, tools));
        });

        Assert.True(world.Violations.Count == 0, string.Join(Environment.NewLine, world.Violations));
    }

    /// <summary>Lets earlier requests reach all members, and returns the round trips until a call has ended.</summary>
    public async Task<int> CountAsync(Func<Task> call)
    {
        await world.Routines.DelayAsync(RoundTrip * 4);
        var began = world.Scheduler.Now;
        await call();
        return (int)Math.Round((world.Scheduler.Now - began) / RoundTrip);
    }

    public Task RestartAsync(NodeMachine member)
    {
        tools.Start(member);
        return tools.ReadyAsync(member);
    }

    private static bool Leads(NodeMachine member) =>
        member.Process?.Keys.Node.Status is { } status && status.Leader == status.Self;
}
