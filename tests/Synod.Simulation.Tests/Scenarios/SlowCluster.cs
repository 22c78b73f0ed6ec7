using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Three whole nodes with the timers of the product, whose lines can get a rate.</summary>
internal sealed record SlowCluster(NodeWorld World, OperatorTools Tools, StoreName Store)
{
    public const int Megabyte = 1_000_000;

    /// <summary>Heartbeats and reports on all six lines.</summary>
    private const int IdleBytesPerSecond = 25_000;

    private long _serial;

    public List<NodeMachine> Members => Tools.Members;

    public NodeMachine Leader => Members.Single(IsLeader);

    public NodeMachine Follower => Members.Last(static member => !IsLeader(member));

    public static void Run(string store, Func<SlowCluster, Task> script, ulong seed = 1)
    {
        var name = store == "keys" ? StoreName.Keys : store == "objects" ? StoreName.Objects : StoreName.Registers;
        var world = new NodeWorld(seed, options: new NodeWorldOptions { MemoryBytes = 4L << 30 });
        var tools = new OperatorTools(world, new Chance(1));
        world.Stores.AddRange(name == StoreName.Keys ? [] : [name]);
        world.Run(async () =>
        {
            await tools.FoundAsync();
            await script(new SlowCluster(world, tools, name));
        });
        Assert.True(world.Violations.Count == 0, string.Join(Environment.NewLine, world.Violations));
    }

    /// <summary>The members connect again, so that they do not remember the quick lines.</summary>
    public async Task SlowDownAsync(int mbit, int roundTrip, NodeMachine? only = null)
    {
        await World.Routines.DelayAsync(1000);
        foreach (var (from, to, link) in World.Network.All())
        {
            if (only is null || from == only.Index || to == only.Index)
            {
                link.Line.BytesPerSecond = mbit * 125_000L;
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(roundTrip / 2);
                World.Network.Reset(from, to);
            }
        }
        await World.Routines.DelayAsync(5000);
    }

    public Task<bool> WriteAsync(NodeMachine member, int bytes, int chunkBytes = 200_000)
    {
        var (value, store, key) = (new byte[bytes], member.Process!.Find(Store)!, $"key{_serial}");
        for (var at = 0; at < bytes; at += 100_000)
        {
            BitConverter.TryWriteBytes(value.AsSpan(at), ++_serial); // Equal chunks would be stored once.
        }
        return Store == StoreName.Objects
            ? PlainWrites.UploadAsync(store, StoreCalls.Bucket, key, value, chunkBytes)
            : PlainWrites.WriteAsync(store, key, value);
    }

    /// <summary>The time from now on, and the bytes beyond those of an idle cluster.</summary>
    public (Func<double> Seconds, Func<double> Bytes) Measure()
    {
        var (began, sent) = (World.Scheduler.Now, Sent());
        return (Seconds, () => Sent() - sent - (Seconds() * IdleBytesPerSecond));

        double Seconds() => (World.Scheduler.Now - began).TotalSeconds;
        long Sent() => World.Network.All().Sum(static link => link.Conditions.Line.Bytes);
    }

    private static bool IsLeader(NodeMachine member) =>
        member.Process!.Keys.Node.Status.Leader == member.Process.Record.Node;
}
