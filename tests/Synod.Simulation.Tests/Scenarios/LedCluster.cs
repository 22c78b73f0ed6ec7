using Synod.Engine.Lifecycle;
using Synod.Node.Proofs;
using Synod.Node.Stores.Registers;
using Synod.Node.Stores.Registers.Relay;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes with two logs and registers, for scenarios about leaders and the Redis master.</summary>
internal sealed record LedCluster(NodeWorld World, OperatorTools Tools)
{
    private static readonly StoreName[] s_logs = [StoreName.Keys, NodeWorld.Group];

    public List<NodeMachine> Members => Tools.Members;

    public NodeMachine Leader => Members.Single(static member => Leads(member, StoreName.Keys));

    public List<NodeMachine> Leaders => Members.FindAll(static member => s_logs.Any(log => Leads(member, log)));

    public long Elections => World.LeadersOf(StoreName.Keys);

    public static void Run(
        Func<LedCluster, Task> script, Action<NodeMachine>? prepare = null, int members = 3, ulong seed = 1)
    {
        var world = new NodeWorld(seed, options: new NodeWorldOptions { MemoryBytes = 4L << 30, Founders = members });
        var tools = new OperatorTools(world, new Chance(1));
        world.Stores.AddRange([NodeWorld.Group, StoreName.Registers]);
        world.Run(async () =>
        {
            await tools.FoundAsync(prepare);
            tools.Members.ForEach(static member => RelayOf(member).Attach(null!, "an address"));
            await world.Routines.DelayAsync(6000);
            await script(new LedCluster(world, tools));
        });
        Assert.True(world.Violations.Count == 0, string.Join(Environment.NewLine, world.Violations));
    }

    public static IMemberRelay RelayOf(NodeMachine member) =>
        ((RegisterHost)member.Process!.Find(StoreName.Registers)!.Store).Relay!;

    public NodeMachine OtherThan(NodeMachine member) => Members.First(other => other != member);

    /// <summary>Whether the sentinel of another member could name it.</summary>
    public bool IsOffered(NodeMachine member) => RelayOf(OtherThan(member)).View.Members
        .Any(each => each.Id == member.Process!.Record.Node && each.IsServing);

    public Task PassAsync(double seconds) => World.Routines.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Limits the lines of one member, or all lines.</summary>
    public void Narrow(int mbit, NodeMachine? only = null)
    {
        foreach (var (from, to, link) in World.Network.All())
        {
            if (only is null || from == only.Index || to == only.Index)
            {
                link.Line.BytesPerSecond = mbit * 125_000;
            }
        }
    }

    /// <summary>Begins five writes a second. Returns the part of them that has succeeded at the end.</summary>
    public async Task<double> LoadAsync(Func<NodeMachine> entry, StoreName store, int bytes, int seconds)
    {
        List<Task<bool>> writes = [];
        while (writes.Count < 5 * seconds)
        {
            writes.Add(PlainWrites.WriteAsync(entry().Process!.Find(store)!, $"key{writes.Count}", new byte[bytes]));
            await PassAsync(0.2);
        }
        return writes.Average(static write => write is { IsCompleted: true, Result: true } ? 1 : 0);
    }

    public async Task<DrainResult> DrainAsync(NodeMachine member, bool isUndo = false)
    {
        var id = member.Process!.Record.Node;
        var result = await OtherThan(member).Process!
            .CallAsync<object>(async life => await life.Drains.RequestAsync(id, isUndo));
        return (DrainResult)result!;
    }

    public static bool Leads(NodeMachine member, StoreName log) =>
        member.Reachable is { } process && process.Find(log)?.Log!.Status.Leader == process.Record.Node;
}
