using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.Node.Backup;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.ZooKeeper;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A tree that is founded after a restore or a recovery begins above the zxids of the lost cluster.</summary>
[Trait("Category", "Slow")]
public sealed class LaterStoreTests
{
    [Theory]
    [InlineData(1, false, 0)]
    [InlineData(2, false, 2)]
    [InlineData(3, true, 0)]
    [InlineData(4, true, 1)]
    public void The_flag_of_one_member_founds_it_and_later_members_join_it(ulong seed, bool recovers, int flagged) =>
        Run(seed, [], options: new(), script: async (world, tools) =>
        {
            var changes = ChangesOf(world, tools, seed);
            await (recovers ? changes.RecoverAsync() : changes.RestoreAsync());
            var floor = FloorOf(tools.Members[0]);

            tools.Members[flagged].Stop();
            tools.Start(tools.Members[flagged], [NodeWorld.Tree]);
            await AssertAboveAsync(floor, tools, tools.Members);

            await tools.AddAsync();
            await AssertAboveAsync(floor, tools, tools.Members);
        });

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    public void Its_founders_can_crash_at_any_time(ulong seed) =>
        Run(seed, [], options: new(), script: async (world, tools) =>
        {
            await ChangesOf(world, tools, seed).RestoreAsync();
            var floor = FloorOf(tools.Members[0]);
            tools.Members.ForEach(static member => member.Stop());
            tools.Members.ForEach(member => tools.Start(member, [NodeWorld.Tree]));

            for (var pause = 100; pause < 1700; pause += 200)
            {
                await world.Routines.DelayAsync(pause);
                tools.Shuffled()[0].Crash(losesPower: true, TimeSpan.FromMilliseconds(50));
            }

            await AssertAboveAsync(floor, tools, tools.Members);
        });

    [Fact]
    public void A_cluster_of_one_founds_it_alone() =>
        Run(1, [], options: new(), script: static async (_, tools) =>
        {
            var backup = await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync);
            var spare = await BackupTests.RestoreAsync(tools, backup!);
            var floor = FloorOf(spare);
            spare.Stop();

            tools.Start(spare, [NodeWorld.Tree]);

            await AssertAboveAsync(floor, tools, [spare]);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Its_founders_agree_although_only_some_have_compacted_beyond_the_lowest_first_slot(int lagging) =>
        Run(1, [], options: new(), script: async (world, tools) =>
        {
            await tools.RestClientsAsync();
            var backup = await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync);
            var bump = Epoch.SkippedWithoutClock - RevisionOf(tools.Members[0]) - 5;
            tools.Members.ForEach(static member => member.Stop());
            await tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup!, new RestoreChoices(bump, [])));
            Assert.True(FloorOf(tools.Members[lagging]) < Epoch.SkippedWithoutClock);
            tools.Members[lagging].Stop();
            var ahead = tools.Members[1];
            var keys = ahead.Process!.Find(StoreName.Keys)!;
            while (RevisionOf(ahead) <= Epoch.SkippedWithoutClock)
            {
                await PlainWrites.WriteAsync(keys, "key", [1]);
            }
            await PlainWrites.CommandAsync(keys, writer => writer.Compact(Epoch.SkippedWithoutClock));
            await world.Routines.DelayAsync(2000);
            Assert.Equal(Epoch.SkippedWithoutClock, FloorOf(ahead));

            tools.Members.ForEach(static member => member.Stop());
            tools.Members.ForEach(member => tools.Start(member, [NodeWorld.Tree]));

            await tools.ReadyAsync(tools.Members);
            Assert.All(tools.Members, member =>
            {
                var tree = member.Process!.Find(NodeWorld.Tree)!.Log!;
                Assert.Equal(lagging != 0, tree.State.AppliedUpTo.Number >= Epoch.SkippedWithoutClock);
                Assert.Equal(0, tree.Snapshots!.Received);
            });
        });

    private static long RevisionOf(NodeMachine member) => member.Process!.Keys.Node.State.Store.CurrentRevision;

    private static ClusterChanges ChangesOf(NodeWorld world, OperatorTools tools, ulong seed) =>
        new(world, tools, new LostDisks(world, tools, new Chance(seed)), new Chance(seed));

    private static long FloorOf(NodeMachine member) => member.Process!.Keys.Node.State.Store.CompactedRevision;

    private static async Task AssertAboveAsync(long floor, OperatorTools tools, List<NodeMachine> members)
    {
        await tools.UntilAsync(
            static () => "the tree is not ready",
            () => members.TrueForAll(static each => each.IsReady && each.Process!.Find(NodeWorld.Tree) is not null));
        Assert.All(members, member =>
        {
            var state = member.Process!.Find(NodeWorld.Tree)!.Log!.State;
            var clock = Epoch.At(new OfflineTool(member).Time.GetUtcNow()).Floor;
            Assert.InRange(((TreeState)state.Machine).NumberAt(state.AppliedUpTo), floor, clock);
        });
    }
}
