using Synod.Storage.Recovery;

namespace Synod.Engine.Tests;

/// <summary>An idle node makes a damaged journal segment unnecessary.</summary>
public sealed class JournalRepairTests
{
    private const int Keys = 20;

    [Fact]
    public void Without_a_repair_the_next_start_fails()
    {
        var world = Filled(everyDecrees: 1000);
        Rot(world);
        Assert.Throws<JournalRefusedException>(() => new WholeNode(hasSmallDisk: true, before: world));
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(1)] // The newest snapshot has the last slot already, and is written again in many slices.
    public void After_a_repair_the_next_start_has_all_keys(int everyDecrees)
    {
        var world = Filled(everyDecrees);
        var segment = Rot(world);
        world.RunUntil("the segment is deleted", () => !world.JournalDisk.List().Contains(segment));
        var next = new WholeNode(hasSmallDisk: true, before: world);
        next.Begin();
        next.Turn();
        Assert.Equal(Keys + 1, next.KeyValue.Figures.Keys);
    }

    private static string Rot(WholeNode world)
    {
        var segment = world.JournalDisk.List()[0];
        world.JournalDisk.Rot(segment, 520);
        return segment;
    }

    private static WholeNode Filled(int everyDecrees)
    {
        var world = new WholeNode(
            options => options with
            {
                Snapshots = options.Snapshots with { EveryDecrees = (ulong)everyDecrees, SliceBytes = 1024 },
            },
            hasSmallDisk: true, verifyPause: TimeSpan.FromSeconds(1));
        world.Begin();
        for (var i = 0; i < Keys; i++)
        {
            var write = WholeNode.PutOf(500, $"key {i}");
            world.Node.Submit(write);
            world.RunUntil("the write is done", () => write.Ended.Count == 1);
            var rested = world.Now + TimeSpan.FromSeconds(1);
            world.RunUntil("a snapshot has had time", () => world.Now >= rested);
        }
        return world;
    }
}
