using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Logging;
using Synod.Node.Settings;
using Synod.Node.Stores.Blobs;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>How a node starts, joins, repairs and is restored. Each wait fails after a simulated minute.</summary>
public sealed class NodeLifeTests
{
    private static readonly StoreName Group = NodeWorld.Group;

    [Fact]
    public void A_wiped_member_that_was_started_as_a_founder_finds_its_cluster_when_the_setting_is_corrected() =>
        Run(2, [Group], founders: 1, script: static async (world, tools) =>
        {
            await tools.ReadyAsync(await tools.AddAsync());
            var member = await tools.AddAsync();
            await tools.ReadyAsync(tools.Members);
            member.Stop();
            member.Wipe();
            member.Settings = tools.AsExisting(member) with { IsExisting = false, Flags = [Group] };
            member.IsHidden = true;
            tools.Accidents.Isolate([member]);
            member.Start();
            await tools.UntilAsync(static () => "no start", () => member.Process is { IsServing: true });
            await member.TerminateAsync();
            world.Network.HealAll();

            (member.Settings, member.IsHidden) = (tools.AsExisting(member), false);
            tools.Start(member, [Group]);

            await tools.ReadyAsync(member);
            Assert.Equal(2, member.Process!.CountOf(nameof(NodeLog.FilesMovedAside)));
        });

    [Fact]
    public void A_sole_founder_that_lost_its_disk_waits_for_its_grown_cluster() =>
        Run(1, [], founders: 1, script: static async (world, tools) =>
        {
            var founder = tools.Members[0];
            await tools.ReadyAsync(await tools.AddAsync(), await tools.AddAsync());
            tools.Members.ForEach(static member => member.Stop());
            founder.Wipe();
            tools.Start(founder);
            await world.Routines.DelayAsync(3000);
            tools.Members.Skip(1).ToList().ForEach(member => tools.Start(member));

            await tools.ReadyAsync(founder);

            Assert.Equal(world.Clients.Origin, founder.Process!.Keys.Node.Membership.List!.Origin);
        });

    [Fact]
    public void A_wiped_member_that_no_quorum_can_refill_logs_the_possible_commands() =>
        Run(1, [], static async (world, tools) =>
        {
            var (wiped, advice) = (tools.Members[0], 0);
            world.Scheduler.Reader =
                (_, line) => advice += line.Contains("synod recover --from-node", StringComparison.Ordinal) ? 1 : 0;
            tools.Members[1].Stop();
            wiped.Stop();
            wiped.Wipe();
            wiped.Settings = tools.AsExisting(wiped);
            tools.Start(wiped);

            await tools.UntilAsync(static () => "no advice", () => advice == 1);
        });

    /// <summary>For example, the node has once started while that disk was not mounted.</summary>
    [Fact]
    public void A_replaced_directory_of_a_group_is_refilled_when_it_returns() =>
        Run(1, [Group], static async (_, tools) =>
        {
            var member = tools.Members[0];
            await member.TerminateAsync();
            var kept = member.Disk.Copy();
            await RestartWithAsync(tools, member, Group, new NodeDisk(member.Chance));
            await member.TerminateAsync();

            await RestartWithAsync(tools, member, Group, kept);

            Assert.Single(AsideIn(member, Path.Combine("groups", Group.Text)));
            await tools.AuditAsync(member);
        });

    [Fact]
    public void A_node_that_has_lost_only_its_registers_is_refilled() =>
        Run(1, [StoreName.Registers], static async (_, tools) =>
        {
            var member = tools.Members[0];
            await member.TerminateAsync();

            await RestartWithAsync(tools, member, StoreName.Registers, new NodeDisk(member.Chance));

            Assert.Single(AsideIn(member, ""));
            await tools.AuditAsync(member);
        });

    [Fact]
    public void Registers_that_are_switched_off_never_report_a_complete_change_of_members() =>
        Run(1, [StoreName.Registers], static async (_, tools) =>
        {
            var member = tools.Members[0];
            await member.TerminateAsync();
            member.Settings = member.Settings with { Flags = [], LacksCodeOf = StoreName.Registers };
            member.Start();

            await tools.UntilAsync(static () => "no start", () => member.Process is { IsServing: true });

            var board = member.Process!.Keys.Node.Membership;
            Assert.Equal((0UL, ulong.MaxValue), (board.RegistersCompleteAt, board.ChunksCompleteAt));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_is_opened_again_until_a_temporary_fault_is_over(bool restarts) =>
        Run(1, [Group], async (world, tools) =>
        {
            var member = tools.Members[0];
            await (restarts ? member.TerminateAsync() : Task.CompletedTask);
            member.StateLacksSpace = true;
            tools.Start(member, [Group]);
            await tools.UntilAsync(
                static () => "no further attempt", () => member.Process?.CountOf(nameof(NodeLog.GroupPaused)) >= 3);
            Assert.Equal(NodePhase.Degraded, member.Process!.State.Phase);
            await tools.ProgressAsync();

            member.StateLacksSpace = false;

            await tools.ReadyAsync(member);
            Assert.Equal(1, member.Process.CountOf(nameof(NodeLog.GroupRunsAgain)));
        });

    [Fact]
    public void A_rolling_restart_switches_the_registers_on_while_the_autopilot_moves_the_votes() =>
        Run(1, [], discovers: true, script: static async (world, tools) =>
        {
            await tools.Members[2].TerminateAsync();
            world.Stores.Add(StoreName.Registers);
            world.Clients.Start(StoreName.Registers);

            tools.Start(tools.Members[2], [StoreName.Registers]);

            await tools.UntilAsync(static () => "no full strength", () => tools.Members.TrueForAll(
                static member => member.IsReady && member.Process!.FailuresTolerated == 1));
            await tools.ProgressAsync();
        });

    [Fact]
    public void One_damaged_identity_file_is_written_again_and_two_cost_a_refill() =>
        Run(1, [Group], static async (_, tools) =>
        {
            var (member, files) = (tools.Members[0], tools.Members[0].Disk[StoreName.Keys]);
            files.Rot("identity", 20, bits: 1);
            await tools.UntilAsync(
                static () => "no repair", () => member.Process!.CountOf(nameof(JournalLog.IdentityRepaired)) == 1);
            await member.TerminateAsync();
            Array.ForEach(["identity", "identity-copy"], name => files.Rot(name, 20, bits: 1));
            member.Disk.IsSuspect = true;

            tools.Start(member);

            await tools.ReadyAsync(member);
            Assert.Single(AsideIn(member, ""));
        });

    [Fact]
    public void Damaged_chunks_and_packs_come_from_other_members() =>
        Run(1, [StoreName.Objects], static async (_, tools) =>
        {
            var (member, value) = (tools.Members[0], new byte[1_000_000]);
            foreach (var key in Enumerable.Range(0, 6))
            {
                Array.ForEach([.. Enumerable.Range(0, 10)], part => value[part * 100_000] = (byte)(key + (10 * part)));
                var store = member.Process!.Find(StoreName.Objects)!;
                Assert.True(await PlainWrites.WriteAsync(store, $"{key}", [.. value]));
            }
            await member.TerminateAsync();
            var packs = ((SimulatedDirectory)member.Disk.Chunks!["packs"]!).Medium;
            Assert.True(packs.Names.Count > 1);
            packs.Cut(packs.Names[0], 100);
            foreach (var medium in member.Disk.Chunks.Tree.Select(static directory => directory.Medium))
            {
                medium.Names.ToList().ForEach(name => medium.Rot(name, medium.Snapshot(name).Length - 1, bits: 1));
            }

            tools.Start(member);

            await tools.ReadyAsync(member);
            await tools.AuditAsync(member);
            Assert.Equal(1, member.Process!.CountOf(nameof(BlobLog.PackDamaged)));
            await tools.UntilAsync(
                static () => "no check", () => member.Process.CountOf(nameof(BlobLog.ChunkDamaged)) > 1);
        });

    [Fact]
    public void A_cut_or_changed_backup_is_refused_and_a_whole_one_can_be_restored_in_part() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var backup = (await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            var spare = tools.FreeMachine;
            spare.Settings = new CommandLine("n1", [new ClusterMember("n1", spare.Url)]);
            for (var at = 0; at < backup.Length; at += 7)
            {
                Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(backup[..at]));
                byte[] changed = [.. backup[..at], (byte)~backup[at], .. backup[(at + 1)..]];
                Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(changed));
            }
            spare.Disk.LeaveFree(1000);
            Assert.Throws<BackupException>(() => new OfflineTool(spare).Restore(backup));
            Assert.Equal(0, spare.Disk.UsedBytes);
            spare.Disk.LeaveFree(null);

            new OfflineTool(spare).Restore(backup, without: Group.Text);

            Assert.Equal([false, true, true], NodeWorld.OtherStores.Select(spare.Disk.Has));
        });

    [Fact]
    public void No_node_starts_with_a_part_of_a_restore() =>
        Run(1, [.. NodeWorld.OtherStores], static async (_, tools) =>
        {
            var backup = (await tools.Members[0].Process!.CallAsync(ClusterChanges.BackUpAsync))!;
            var spare = tools.FreeMachine;
            spare.Settings = new CommandLine("n1", [new ClusterMember("n1", spare.Url)]);
            var changes = 0;
            for (; IsInterrupted(spare, changes, tool => tool.Restore(backup)); changes++)
            {
                var isWhole = spare.Disk.Has(StoreName.Keys) && spare.Disk.Record is not null;
                Assert.True(spare.Disk.UsedBytes == 0 || IsRefused(spare) || (isWhole && changes > 50));
                spare.Wipe();
            }
            Assert.True(changes > 50);
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_recovery_that_was_interrupted_anywhere_can_be_repeated() =>
        Run(2, [.. NodeWorld.OtherStores], static async (world, tools) =>
        {
            var survivor = tools.Members[0];
            await tools.RestClientsAsync();
            await world.Routines.DelayAsync(2000);
            tools.Members.ForEach(static member => member.Stop());
            var (kept, changes, refusals) = (survivor.Disk.Copy(), 0, 0);
            for (; IsInterrupted(survivor, changes, static tool => tool.Recover()); changes += 2)
            {
                refusals += IsRefused(survivor) ? 1 : 0;
                new OfflineTool(survivor).Recover();
                world.Clients.Origin = null;
                tools.Start(survivor, [.. world.Stores]);
                await tools.AuditAsync(survivor);
                survivor.Stop();
                survivor.Disk = kept.Copy();
            }
            // Only the first and the last changes lie outside the note of the recovery.
            Assert.InRange(refusals, Math.Max(10, (changes / 2) - 5), changes / 2);
        });

    private static bool IsInterrupted(NodeMachine machine, int changesMax, Action<OfflineTool> command)
    {
        var tool = new OfflineTool(machine) { ChangesMax = changesMax };
        Assert.Equal(Record.Exception(() => command(tool)) is not null, tool.HasLostPower);
        return tool.HasLostPower;
    }

    private static bool IsRefused(NodeMachine machine) => Record.Exception(
        () => NewDirectory.RefuseUnfinished(new OfflineTool(machine).Files, NodeDisk.DataDirectory))
        is NodeStartException;

    private static Task RestartWithAsync(OperatorTools tools, NodeMachine member, StoreName store, NodeDisk other)
    {
        member.Disk.PutBack(store, other);
        tools.Start(member, [store]);
        return tools.ReadyAsync(member);
    }

    private static IEnumerable<string> AsideIn(NodeMachine member, string below) =>
        member.Disk.Find(Path.Combine(NodeDisk.DataDirectory, below))!.DirectoryNames
            .Where(static name => name.StartsWith("damaged-", StringComparison.Ordinal));
}
