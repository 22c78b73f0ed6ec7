using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Storage.Format;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A node that cannot start names the reason, keeps its files, and starts when the reason is gone.</summary>
public sealed class RefusedStartTests
{
    private static readonly StoreName Group = NodeWorld.Group;

    [Fact]
    public void A_group_with_another_number_is_refused() => Run(1, [Group], static async (_, tools) =>
    {
        var member = tools.Members[0];
        await member.TerminateAsync();

        await RefusedAsync(tools, member, "group is number 2 now, but number 1", [Group with { Number = 2 }]);

        await StartsUnchangedAsync(tools, member);
    });

    [Fact]
    public void Unreadable_files_name_the_data_directory() => Run(1, [Group], static async (_, tools) =>
    {
        var member = tools.Members[0];
        await member.TerminateAsync();
        member.Disk[Group].ReadErrorOf = static _ => new IOException("input/output error");

        await RefusedAsync(tools, member, $"{NodeDisk.DataDirectory} cannot be used: input/output error", [Group]);

        member.Disk[Group].ReadErrorOf = null;
        await StartsUnchangedAsync(tools, member);
    });

    [Fact]
    public void A_directory_of_etcd_is_refused() => Run(1, [], static async (_, tools) =>
    {
        var member = tools.Members[0];
        await member.TerminateAsync();
        var own = member.Disk;
        member.Wipe();
        new OfflineTool(member).Files.Lock(Path.Combine(NodeDisk.DataDirectory, "member")).Dispose();

        await RefusedAsync(tools, member, "has the data of an etcd", []);

        member.Disk = own;
        await StartsUnchangedAsync(tools, member);
    });

    [Fact]
    public void A_damaged_member_keeps_its_files_until_a_quorum_can_refill_it() => Run(1, [], static async (_, tools) =>
    {
        var (member, other) = (tools.Members[0], tools.Members[1]);
        await member.TerminateAsync();
        other.Stop();
        await tools.UntilAsync(static () => "a leader stays", () => !tools.Members[2].IsReady);
        member.Disk[StoreName.Keys].Lose(SegmentName.MarkFile);
        var files = member.Disk[StoreName.Keys].Names;

        await RefusedAsync(tools, member, "The node cannot be refilled, and no file was changed", []);

        Assert.Equal(files, member.Disk[StoreName.Keys].Names);
        tools.Members[..2].ForEach(each => tools.Start(each));
        await tools.ReadyAsync(tools.Members);
        await tools.AuditAsync(member);
    });

    [Fact]
    public void A_damaged_mark_is_replaced_before_the_next_start_needs_it() => Run(1, [], static async (world, tools) =>
    {
        var (member, files) = (tools.Members[0], tools.Members[0].Disk[StoreName.Keys]);
        await tools.RestClientsAsync();
        await world.Routines.DelayAsync(10_000);
        foreach (var (at, _) in files.Snapshot(SegmentName.MarkFile).Index().Where(static each => each.Item != 0))
        {
            files.Rot(SegmentName.MarkFile, at, bits: 1);
        }

        await tools.UntilAsync(
            static () => "no repair", () => member.Process!.CountOf(nameof(JournalLog.JournalRepaired)) == 1);

        member.Stop();
        await StartsUnchangedAsync(tools, member);
    });

    private static async Task RefusedAsync(OperatorTools tools, NodeMachine member, string reason, StoreName[] flags)
    {
        member.Disk.IsSuspect = true;
        tools.Start(member, flags);
        await tools.UntilAsync(
            () => $"the last reason is: {member.LastStop}",
            () => member.LastStop?.Contains(reason, StringComparison.Ordinal) == true);
        member.Stop();
    }

    private static async Task StartsUnchangedAsync(OperatorTools tools, NodeMachine member)
    {
        member.Disk.IsSuspect = false;
        tools.Start(member);
        await tools.ReadyAsync(member);
        Assert.Equal(1u, member.Process!.Record.Incarnation);
        await tools.AuditAsync(member);
    }
}
