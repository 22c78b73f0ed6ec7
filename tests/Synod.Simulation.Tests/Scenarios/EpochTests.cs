using Synod.KeyValue;
using Synod.Node.Backup;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.ZooKeeper;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>After a restore or a recovery, numbers continue above all earlier ones. The clients judge tokens.</summary>
public sealed class EpochTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void Tokens_grow_when_a_backup_is_older_than_the_last_restore_or_recovery(ulong seed) =>
        Run(seed, [.. NodeWorld.OtherStores], options: new(), script: async (world, tools) =>
        {
            var chance = new Chance(seed);

            await new ClusterChanges(world, tools, new LostDisks(world, tools, chance), chance)
                .RestoreOlderBackupAsync();

            await tools.ProgressAsync();
        });

    [Fact]
    public void Zxids_continue_at_the_epoch_and_not_beyond_it() =>
        Run(1, [], options: new() { HasTree = true }, script: static async (world, tools) =>
        {
            var backup = await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync);
            var before = FloorAt(tools.Members[0]);
            var spare = await BackupTests.RestoreAsync(tools, backup!);
            AssertAtEpoch();

            await world.Routines.DelayAsync(2000);
            before = FloorAt(spare);
            spare.Stop();
            new OfflineTool(spare).Recover();
            spare.Start();
            await tools.ReadyAsync(spare);
            AssertAtEpoch();

            void AssertAtEpoch()
            {
                var state = spare.Process!.Find(NodeWorld.Tree)!.Log!.State;
                var slack = TimeSpan.FromMilliseconds(50).Ticks / TimeSpan.TicksPerMicrosecond; // The clocks drift.
                Assert.InRange(((TreeState)state.Machine).NumberAt(state.AppliedUpTo), before - slack, FloorAt(spare));
            }

            static long FloorAt(NodeMachine machine) => Epoch.At(new OfflineTool(machine).Time.GetUtcNow()).Floor;
        });

    [Fact]
    public void The_first_start_after_a_restore_can_be_interrupted_anywhere() =>
        Run(2, [NodeWorld.Group], static async (world, tools) =>
        {
            var backup = await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync);
            await tools.RestClientsAsync();
            var spare = await BackupTests.RestoreAsync(tools, backup!);
            tools.Members.ForEach(static member => member.Stop());
            for (var changes = 1; changes < 40; changes++)
            {
                var revision = spare.Process!.Keys.Node.State.Store.CurrentRevision;
                var slot = spare.Process.Find(NodeWorld.Group)!.Log!.State.AppliedUpTo;
                spare.Stop();
                spare.Wipe();
                new OfflineTool(spare).Restore(backup!);
                spare.CrashAtFileChange(changes);

                spare.Start();

                await tools.ReadyAsync(spare);
                Assert.InRange(spare.Process!.Keys.Node.State.Store.CurrentRevision - revision, 1, 60_000_000);
                Assert.True(spare.Process.Find(NodeWorld.Group)!.Log!.State.AppliedUpTo > slot);
                spare.CrashAtFileChange(0);
                await world.Routines.DelayAsync(100);
            }
        });

    [Theory]
    [InlineData(0, 500)]
    [InlineData(500, 0)]
    [InlineData(501, Epoch.SkippedWithoutClock)]
    public void A_store_skips_up_to_the_floor_unless_it_is_ahead_of_the_clock(long last, long skipped) =>
        Assert.Equal(skipped, new Epoch(500).SkipAfter(last));
}
