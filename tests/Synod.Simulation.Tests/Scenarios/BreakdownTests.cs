using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Node.Stores.Groups;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>One part of a running node fails. The node says so, and recovers without a loss.</summary>
public sealed class BreakdownTests
{
    private static readonly StoreName Group = NodeWorld.Group;

    /// <summary>A seed with files of values and frequent snapshots.</summary>
    private static readonly ulong SeedWithFiles = (ulong)Enumerable.Range(1, 64).First(
        static seed => new NodeWorld((ulong)seed).Options is { Values: not null, Snapshots.EveryDecrees: < 50 });

    public static TheoryData<string> Actors => [.. Breakdowns.Actors];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Actors))]
    public void A_node_does_not_stay_ready_without_an_actor(string actor) =>
        Run(1, [StoreName.Registers, StoreName.Objects], async (world, tools) =>
        {
            var member = tools.Members[0];

            Assert.True(await new Breakdowns(world, tools, new Chance(1)).TryFailAsync(member, actor));

            await tools.ReadyAsync(member);
            await tools.AuditAsync(member);
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("values-0", nameof(NodeLog.ValueFileFailed))]
    [InlineData("snapshot-", nameof(NodeLog.SnapshotRotten))]
    public void Damage_that_no_client_reads_is_found_and_costs_no_stop(string prefix, string message) =>
        Run(SeedWithFiles, [], async (world, tools) =>
        {
            var member = tools.Members[0];
            await RotAsync(world, tools, prefix);

            await LogsAsync(tools, member, message);

            await tools.AuditAsync(member);
            Assert.Null(member.LastStop);
        });

    [Fact]
    public void A_lone_member_gives_up_its_damaged_values_and_is_saved_without_them() =>
        Run(SeedWithFiles, [], founders: 1, script: static async (world, tools) =>
        {
            var member = tools.Members[0];
            await RotAsync(world, tools, "values-0");
            member.Disk.IsSuspect = true;

            await tools.RetryAsync("no backup", async () => member is { IsReady: true, Process: { } process }
                && await process.CallAsync(ClusterChanges.BackUpAsync) is not null);

            Assert.True(world.TimesLogged(nameof(NodeLog.ValueFileFailed)) > 0);
        });

    [Fact]
    public void A_full_disk_delays_writes_and_repairs_until_it_has_space() =>
        Run(SeedWithFiles, [], static async (_, tools) =>
        {
            var (member, files) = (tools.Members[0], tools.Members[0].Disk[StoreName.Keys]);
            member.Disk.LeaveFree(-member.Disk.UsedBytes);
            files.Rot("identity", 20, bits: 1);
            await LogsAsync(tools, member, nameof(JournalLog.IdentityNotRepaired));
            await LogsAsync(tools, member, nameof(NodeLog.NoSpace));

            member.Disk.LeaveFree(null);

            await LogsAsync(tools, member, nameof(NodeLog.SpaceAgain));
            await tools.UntilAsync(
                static () => "no repair",
                () => files.Snapshot("identity").SequenceEqual(files.Snapshot("identity-copy")));
            await tools.ProgressAsync();
            await tools.AuditAsync(member);
        });

    [Fact]
    public void A_new_store_that_cannot_be_opened_is_tried_again() => Run(1, [], static async (world, tools) =>
    {
        var (flagged, member) = (tools.Members[0], tools.Members[1]);
        member.StateLacksSpace = true;
        flagged.Stop();
        world.Stores.Add(Group);
        world.Clients.Start(Group);
        tools.Start(flagged, [Group]);
        await LogsAsync(tools, member, nameof(NodeLog.StoreIsAbsent));
        Assert.False(flagged.IsReady);

        member.StateLacksSpace = false;

        await tools.ReadyAsync(tools.Members);
        await tools.ProgressAsync();
        await tools.AuditAsync(member);
    });

    [Fact]
    public void A_group_with_the_number_of_another_gets_none_of_its_commands() =>
        Run(1, [Group], static async (_, tools) =>
        {
            var (member, other) = (tools.Members[0], Group with { Text = "other" });
            member.Stop();
            tools.Start(member, [other]);
            await tools.UntilAsync(static () => "no start", () => member.Process is { IsServing: true });
            var groups = new GroupNodes(member.Process!.Life.Stores);

            await tools.UntilAsync(static () => "no conflict", () => groups.Find("other")!.Order.Conflict is not null);

            await tools.ProgressAsync();
            Assert.Equal(0UL, groups["other"].State.AppliedUpTo.Number);
            Assert.False(member.IsReady);
        });

    private static Task LogsAsync(OperatorTools tools, NodeMachine member, string message) =>
        tools.UntilAsync(() => $"{member} does not log {message}", () => member.Process?.CountOf(message) > 0);

    /// <summary>Lets the clients write for a while, and then damages some files of the first member.</summary>
    private static async Task RotAsync(NodeWorld world, OperatorTools tools, string prefix)
    {
        await world.Routines.DelayAsync(20_000);
        await tools.RestClientsAsync();
        await world.Routines.DelayAsync(5000);
        var medium = tools.Members[0].Disk[StoreName.Keys];
        var names = medium.Names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(names);
        foreach (var name in names)
        {
            for (var at = medium.Snapshot(name).Length - 1; at >= 0; at -= 4)
            {
                medium.Rot(name, at, bits: 1);
            }
        }
    }
}
