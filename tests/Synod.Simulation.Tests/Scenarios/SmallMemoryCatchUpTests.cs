using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The script runs in simulated time.

/// <summary>With little memory and many stores, each store has a short queue for the frames of its peers.</summary>
[Trait("Category", "Slow")]
public sealed class SmallMemoryCatchUpTests
{
    private const int Writes = 600;
    private const int ValueBytes = 128 << 10;

    [Theory]
    [InlineData(512)]
    [InlineData(256)]
    public void A_busy_member_gets_75_MiB_of_decrees_within_seconds(long mebibytes)
    {
        var options = new NodeWorldOptions { MemoryBytes = mebibytes << 20, HasTree = true, Snapshots = new() };
        var world = new NodeWorld(seed: 1, options: options);
        var tools = new OperatorTools(world, new Chance(1));
        world.Stores.AddRange([.. NodeWorld.OtherStores, NodeWorld.Tree]);
        var took = TimeSpan.Zero;
        world.Run(async () =>
        {
            await tools.FoundAsync();
            var absent = tools.Members[2];
            await absent.TerminateAsync();
            await world.Routines.DelayAsync(3000);
            var group = tools.Members[0].Process!.Find(NodeWorld.Group)!;
            for (var write = 0; write < Writes; write++)
            {
                Assert.NotNull(await PlainWrites.CommandAsync(group, new byte[ValueBytes]));
            }

            var began = world.Routines.Now;
            absent.ActorFault = new ActorFault("core", Number: null) { Pause = TimeSpan.FromMilliseconds(30) };
            tools.Start(absent);
            await tools.ReadyAsync(absent);
            took = world.Routines.Now - began;
        });

        Assert.Empty(world.Violations);
        Assert.InRange(took.TotalSeconds, 0, 5);
    }
}
