using Synod.Engine.Lifecycle;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes and an operator with a fixed script.</summary>
public sealed class WholeNodeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_disk_may_be_lost_when_all_are_ready_after_the_replacement_of_a_dead_member(ulong seed) =>
        Run(seed, [NodeWorld.Group], static async (_, tools) =>
        {
            var (wiped, dead) = (tools.Members[0], tools.Members[2]);
            dead.Stop();
            await tools.ReadyAsync(await tools.AddAsync());
            await tools.RemoveAsync(dead);
            await tools.ReadyAsync(tools.Members);
            wiped.Stop();
            wiped.Wipe();
            tools.Start(wiped);
            await tools.ReadyAsync(wiped);
        });

    [Fact]
    public void A_member_with_a_slow_disk_is_ready_only_when_it_could_survive_alone() =>
        Run(1, [NodeWorld.Group], static async (world, tools) =>
        {
            var survivor = tools.Members[0];
            survivor.Stop();
            await tools.ProgressAsync();
            world.Clients.Rest = true;
            await tools.UntilAsync(static () => "a request never ends", () => world.Clients.AreIdle);
            survivor.Conditions.SyncLeast = survivor.Conditions.SyncMost = TimeSpan.FromSeconds(2);
            tools.Start(survivor, [NodeWorld.Group]);
            await tools.ReadyAsync(survivor);
            survivor.Disk[StoreName.Keys].Torn = survivor.Disk[NodeWorld.Group].Torn = TornWrite.Nothing;
            tools.Members.ForEach(static member => member.Stop());
            survivor.Conditions.MakePerfect();
            world.Clients.Origin = null;
            new OfflineTool(survivor).Recover();
            tools.Start(survivor);
            await tools.AuditAsync(survivor);
        });

    [Fact]
    public void A_group_that_is_added_beside_a_dead_member_is_founded_after_its_replacement() =>
        Run(1, [], static async (world, tools) =>
        {
            var (flagged, dead) = (tools.Members[0], tools.Members[2]);
            dead.Stop();
            flagged.Stop();
            world.Stores.Add(NodeWorld.Group);
            world.Clients.Start(NodeWorld.Group);
            tools.Start(flagged, [NodeWorld.Group]);
            await tools.AddAsync();
            await tools.RemoveAsync(dead);
            await tools.ReadyAsync(tools.Members);
            await tools.AwaitRemovalAsync();
            await tools.ProgressAsync();
        });

    [Fact]
    public void A_copy_from_before_the_cluster_grew_keeps_no_group_of_its_own() =>
        Run(1, [], founders: 1, script: static async (world, tools) =>
        {
            var (founder, copy) = (tools.Members[0], tools.Members[0].Disk.Copy());
            await tools.ReadyAsync(await tools.AddAsync(), await tools.AddAsync());
            founder.Stop();
            world.Stores.Add(NodeWorld.Group);
            world.Clients.Start(NodeWorld.Group);
            tools.Start(founder, [NodeWorld.Group]);
            await tools.ProgressAsync();
            founder.Stop();
            (founder.Disk, founder.IsHidden) = (copy, true);
            tools.Start(founder, [NodeWorld.Group]);
            await tools.UntilAsync(static () => "no refill", () => founder.Process is { IsServing: true } process
                && process.Record.Incarnation > 1);
            founder.IsHidden = false;
            await tools.ReadyAsync(founder);
            await tools.AuditAsync(founder);
        });

    internal static void Run(
        ulong seed, StoreName[] stores, Func<NodeWorld, OperatorTools, Task> script, int founders = 3,
        bool discovers = false, NodeWorldOptions? options = null)
    {
        var world = new NodeWorld(seed, options: options);
        var tools = new OperatorTools(world, new Chance(seed));
        world.Options.Founders = founders;
        world.Stores.AddRange(stores);
        Array.ForEach([StoreName.Keys, .. stores], world.Clients.Start);

        world.Run(async () =>
        {
            await tools.FoundAsync(discovers: discovers);
            await tools.ProgressAsync();
            await script(world, tools);
        });

        Assert.True(world.Violations.Count == 0, string.Join(Environment.NewLine, world.Violations));
    }
}
