using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>What the proofs cost and show in a cluster with all stores and without clients.</summary>
public sealed class ProofTests
{
    [Fact]
    public void Only_a_question_makes_an_idle_cluster_write_and_it_changes_no_log() => Run(async (world, members) =>
    {
        var before = WrittenBytes(members);
        var records = RecordsOf(members);

        Assert.Equal(1, await FailuresAsync(members[0]));
        var after = WrittenBytes(members);
        await world.Routines.DelayAsync(8000);

        Assert.InRange(after - before, 1, 3 * (32 << 10));
        Assert.Equal(after, WrittenBytes(members));
        Assert.Equal(records, RecordsOf(members));
    });

    [Fact]
    public void Questions_at_all_members_share_their_probes() => Run(async (_, members) =>
    {
        await FailuresAsync(members[0]);
        var written = WrittenBytes(members);

        foreach (var member in members)
        {
            Assert.Equal(1, await FailuresAsync(member));
        }

        Assert.Equal(written, WrittenBytes(members));
    });

    [Fact]
    public void The_first_question_finds_an_idle_disk_that_hangs() => Run(async (world, members) =>
    {
        members[2].Conditions.StalledUntil = world.Scheduler.Now + TimeSpan.FromSeconds(4);

        Assert.Equal(0, await FailuresAsync(members[0]));
        Assert.Contains(
            "on n3: its journal has not synced a write in two seconds. Check the disk",
            Assert.Single(members[0].Process!.Life.Health.Weaknesses).Text);

        await world.Routines.DelayAsync(3000);
        Assert.Equal(1, await FailuresAsync(members[0]));
    });

    /// <summary>A round takes longer than a scrape may wait.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Regular_scrapes_see_the_full_strength_of_distant_members() => Run(async (world, members) =>
    {
        foreach (var (_, _, link) in world.Network.All())
        {
            link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(150);
        }
        var health = members[0].Process!.Life.Health;
        health.Refreshed();

        await world.Routines.DelayAsync(15_000);

        Assert.Equal(1, health.State.FailuresTolerated);
    });

    private static async Task<int> FailuresAsync(NodeMachine asked) =>
        (await asked.Process!.Life.Health.ProveAsync()).FailuresTolerated;

    private static long WrittenBytes(List<NodeMachine> members) => members.Sum(static each => each.Disk.WrittenBytes);

    private static List<ulong> RecordsOf(List<NodeMachine> members) =>
        [.. members.SelectMany(static each => each.Process!.Life.Stores.All, static (_, s) => s.Work.Records.Asked)];

    private static void Run(Func<NodeWorld, List<NodeMachine>, Task> script)
    {
        var world = new NodeWorld(seed: 1);
        var tools = new OperatorTools(world, new Chance(1));
        world.Options.Founders = 3;
        world.Stores.AddRange(NodeWorld.OtherStores);
        world.Run(async () =>
        {
            await tools.FoundAsync();
            await world.Routines.DelayAsync(5000);
            await script(world, tools.Members);
        });
        Assert.True(world.Violations.Count == 0, string.Join(Environment.NewLine, world.Violations));
    }
}
