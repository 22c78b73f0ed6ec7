using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A second process of a member, on another machine.</summary>
[Trait("Category", "Slow")]
public sealed class DuplicateTests
{
    [Theory]
    [InlineData(0, false, false)]
    [InlineData(0, true, false)]
    [InlineData(2, false, false)]
    [InlineData(1, false, true)]
    public void The_original_keeps_its_vote_even_through_a_restart(int place, bool isEmpty, bool discovers) =>
        Run(1, [], discovers: discovers, options: new(), script: async (world, tools) =>
        {
            var original = tools.Members[place];
            var identity = original.Process!.Record.Identity;
            var second = CopyOf(original, tools);
            if (isEmpty)
            {
                second.Wipe();
            }

            second.Start();
            await tools.UntilAsync(static () => "no finding", () => tools.Members.TrueForAll(NamesBoth));
            if (discovers)
            {
                await tools.UntilAsync(static () => "the copy runs", () => second.LastStop is not null);
                second.Stop();
            }
            original.Stop();
            await world.Routines.DelayAsync(8000);
            tools.Start(original);

            await tools.ReadyAsync(tools.Members);
            Assert.Equal(identity, original.Process!.Record.Identity);
            Assert.False(second.Process is { IsServing: true });
            second.Stop();
            await tools.UntilAsync(static () => "the finding stays", () => !tools.Members.Exists(NamesBoth));

            bool NamesBoth(NodeMachine member) => member.Process!.Life.Checkup.Findings.Any(
                finding => finding.Check == "duplicate"
                    && finding.Problem.Contains(original.Url.Host, StringComparison.Ordinal)
                    && finding.Problem.Contains(second.Url.Host, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    public void A_copy_without_a_route_to_the_original_waits_too(int place, bool isEmpty) =>
        Run(1, [], options: new(), script: async (world, tools) =>
        {
            var original = tools.Members[place];
            var identity = original.Process!.Record.Identity;
            var second = CopyOf(original, tools);
            if (isEmpty)
            {
                second.Wipe();
            }
            world.Network[second.Index, original.Index].IsCut = true;
            world.Network[original.Index, second.Index].IsCut = true;

            second.Start();
            await world.Routines.DelayAsync(15_000);
            original.Stop();
            await world.Routines.DelayAsync(8000);

            Assert.Equal(identity, OperatorTools.EntryOf(original.Settings.Name, tools.List)!.Identity);
            Assert.False(second.Process is { IsServing: true });
            Assert.Contains(tools.Members[1].Process!.Life.Checkup.Findings, static each => each.Check == "duplicate");
            tools.Start(original);
            await tools.ReadyAsync(tools.Members);
            second.Stop();
        });

    [Fact]
    public void A_copy_that_has_started_while_the_original_was_down_gives_way_to_it() =>
        Run(1, [], options: new(), script: static async (_, tools) =>
        {
            var original = tools.Members[0];
            await original.TerminateAsync();
            var second = CopyOf(original, tools);
            second.Start();
            await tools.ReadyAsync(second);
            original.Disk.IsSuspect = true; // The copy has voted, so these files are outdated.

            tools.Start(original);

            await tools.UntilAsync(static () => "the copy runs", () => second.LastStop is not null);
            Assert.Contains("another process runs as n1", second.LastStop, StringComparison.Ordinal);
            await tools.ReadyAsync(tools.Members);
            await tools.AuditAsync(original);
        });

    private static NodeMachine CopyOf(NodeMachine original, OperatorTools tools)
    {
        var second = tools.FreeMachine;
        second.Disk = original.Disk.CopyFiles();
        second.Settings = original.Settings;
        second.Disk.IsSuspect = true; // Its node may stop.
        second.IsHidden = true;
        second.IsUnattended = true;
        return second;
    }
}
