using Synod.Engine.Lifecycle;
using Synod.Node.Logging;
using Synod.Simulation.Disk;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Every member of a cluster of whole nodes names what keeps a store below full strength.</summary>
[Trait("Category", "Slow")]
public sealed class StrengthTests
{
    [Fact]
    public void A_member_that_is_down_weakens_all_stores_until_it_is_back() =>
        Run(1, [NodeWorld.Group, StoreName.Registers], static async (_, tools) =>
        {
            await AllSayAsync(tools, "");
            tools.Members[2].Stop();
            await AllSayAsync(tools, "keys group registers on n3: down");
            tools.Start(tools.Members[2]);
            await AllSayAsync(tools, "");
        });

    [Fact]
    public void After_the_loss_of_two_disks_all_advice_leads_to_the_survivor() =>
        Run(1, [StoreName.Registers], static async (world, tools) =>
        {
            var survivor = tools.Members[0].Process!.Life.Health;
            foreach (var member in tools.Members[1..])
            {
                member.Stop();
                member.Wipe();
                member.Settings = tools.AsExisting(member);
            }
            tools.Members[1..].ForEach(member => tools.Start(member, [StoreName.Registers]));
            await world.Routines.DelayAsync(30_000);

            Assert.Equal(0, world.TimesLogged(nameof(NodeLog.PeerLacksData)));
            Assert.Contains(survivor.Weaknesses, static weakness => weakness.Cause == "incomplete");
            Assert.All(survivor.Weaknesses, static weakness => Assert.Contains("synod recover", weakness.Remedy));
        });

    [Fact]
    public void Two_voters_without_a_link_leave_no_failure_to_take() =>
        Run(1, [], static async (world, tools) =>
        {
            var leader =
                tools.Members.Single(static each => each.Process!.Keys.Node.Status is var s && s.Leader == s.Self);
            var followers = tools.Members.FindAll(member => member != leader);
            var (one, other) = (followers[0].Index, followers[1].Index);
            var asked = leader.Process!.Life.Health;
            await tools.UntilAsync(static () => "no failure is allowed", () => leader.Process.FailuresTolerated == 1);

            world.Network[one, other].IsCut = world.Network[other, one].IsCut = true;
            await world.Routines.DelayAsync(7000);

            Assert.Equal(0, (await asked.ProveAsync()).FailuresTolerated);
            Assert.StartsWith(
                $"keys on n{one + 1}: it has no connection to n{other + 1}", Assert.Single(asked.Weaknesses).Text);
            world.Network.HealAll();
            await AllSayAsync(tools, "");
            Assert.Equal(1, (await asked.ProveAsync()).FailuresTolerated);
        });

    [Fact]
    public void A_stopped_store_is_named_with_the_words_of_its_member() =>
        Run(1, [NodeWorld.Group], static async (_, tools) =>
        {
            tools.Members[1].StateLacksSpace = tools.Members[1].Disk.IsSuspect = true;
            await AllSayAsync(tools, "group on n2: stopped");
            Assert.Contains("the state has no space", tools.Members[0].Process!.Life.Health.Weaknesses[0].Text);
        });

    [Fact]
    public void A_member_fetches_the_chunks_that_its_full_disk_has_refused_before_it_counts_as_strong() =>
        Run(1, [StoreName.Objects], static async (world, tools) =>
        {
            var (member, value) = (tools.Members[0], new byte[100_000]);
            member.Disk.LeaveFree(400 << 20);
            var store = tools.Members[1].Process!.Find(StoreName.Objects)!;
            Assert.True(await PlainWrites.WriteAsync(store, "key", value));
            await world.Routines.DelayAsync(300);
            member.Disk.LeaveFree(null);

            await world.Routines.UntilAsync(
                TimeSpan.FromMinutes(1), () => member.Process!.Life.Health.Weaknesses.Count == 0);
            Assert.InRange(member.Disk.Chunks!.Bytes, value.Length, long.MaxValue);
        });

    [Fact]
    public void A_disk_that_takes_no_chunk_weakens_only_the_objects_although_its_member_is_ready() =>
        Run(1, [StoreName.Registers, StoreName.Objects], static async (_, tools) =>
        {
            var member = tools.Members[0];
            member.Disk.LeaveFree(400 << 20);
            await AllSayAsync(tools, "s3 on n1: disk_full");
            Assert.Matches(
                @"\((399|400) MiB free, 51\d MiB needed\)", tools.Members[2].Process!.Life.Health.Weaknesses[0].Text);
            await tools.UntilAsync(
                static () => "no chunk is missed",
                () => tools.Members[2].Process!.Life.Health.Weaknesses[0].Problem.EndsWith(
                    "of its chunks", StringComparison.Ordinal));
            member.Disk.LeaveFree(null);
            await AllSayAsync(tools, "");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_restarts_with_a_full_disk_is_not_ready_while_uploads_need_the_others(bool getsRoom) =>
        Run(1, [StoreName.Objects], async (world, tools) =>
        {
            var member = tools.Members[0];
            await tools.RestClientsAsync();
            await world.Routines.DelayAsync(1000);
            await member.TerminateAsync();
            member.Disk.LeaveFree(400 << 20);
            tools.Start(member);
            await world.Routines.DelayAsync(5000);

            Assert.Contains("too full for new chunks", member.Process!.State.Problem);

            if (getsRoom)
            {
                member.Disk.LeaveFree(null);
            }
            else
            {
                tools.Members[1].Disk.LeaveFree(400 << 20);
            }
            await tools.ReadyAsync(member);
        });

    [Fact]
    public void A_store_that_a_member_cannot_run_is_named() =>
        Run(1, [NodeWorld.Group], static async (_, tools) =>
        {
            var member = tools.Members[1];
            await member.TerminateAsync();
            member.Settings = member.Settings with { LacksCodeOf = NodeWorld.Group };
            tools.Start(member, []);
            await AllSayAsync(tools, "group on n2: absent");
        });

    [Fact]
    public void A_member_that_is_refilled_is_incomplete_and_not_down() =>
        Run(1, [], static async (_, tools) =>
        {
            var member = tools.Members[0];
            await member.TerminateAsync();
            member.Wipe();
            member.Settings = tools.AsExisting(member);
            member.Conditions.SyncLeast = member.Conditions.SyncMost = TimeSpan.FromSeconds(2);
            tools.Start(member);
            await AllSayAsync(tools, "keys on n1: incomplete");
            member.Conditions.MakePerfect();
            await AllSayAsync(tools, "");
        });

    [Fact]
    public void A_cluster_with_discovery_names_the_voter_that_it_lacks() =>
        Run(1, [], discovers: true, script: static async (_, tools) =>
        {
            await tools.Members[2].TerminateAsync();
            await tools.UntilAsync(static () => "no voter is missed", () => tools.Members[..2].TrueForAll(
                static member => member.Process!.Life.Health.Weaknesses is [{ Cause: "few_voters" or "down" }]));
        });

    [Fact]
    public void A_member_that_waits_with_a_copied_directory_is_named_with_its_remedy() =>
        Run(1, [], static async (world, tools) =>
        {
            var (moved, asked) = (tools.Members[0], tools.Members[1].Process!.Life.Health);
            tools.Members[2].Stop();
            await moved.TerminateAsync();
            moved.Disk = moved.Disk.CopyFiles();
            tools.Start(moved);
            await world.Routines.DelayAsync(10_000);
            Assert.Equal(["copied", "unavailable", "down"], asked.Weaknesses.Select(static each => each.Cause));
            Assert.Contains("delete the file birth", asked.Weaknesses[0].Remedy);

            moved.Stop();
            await tools.UntilAsync(static () => "still a copy", () => asked.Weaknesses[0].Cause == "cut_off");
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_planned_replacement_shows_no_lost_failure_and_blames_no_other_member(ulong seed) =>
        Run(seed, [.. NodeWorld.OtherStores], static async (world, tools) =>
        {
            var (old, staying) = (tools.Members[0], tools.Members[1..].ConvertAll(static each => each.Process!));
            await AllSayAsync(tools, "");
            await world.Routines.DelayAsync(1000);
            var step = ReplaceAsync();
            for (; !step.IsCompleted; await world.Routines.DelayAsync(2))
            {
                foreach (var process in staying)
                {
                    var state = await process.Life.Health.ProveAsync();
                    Assert.True(state.FailuresTolerated == 1, $"{state}: {world.Describe()}");
                    Assert.All(process.Life.Health.Weaknesses, static each => Assert.Equal("n4", each.Member));
                }
            }
            await step;

            async Task ReplaceAsync()
            {
                await tools.ReadyAsync(await tools.AddAsync());
                // The others rightly count the new copies only when its next report has arrived.
                await world.Routines.DelayAsync(1000);
                await tools.RemoveAsync(old);
                await tools.AwaitRemovalAsync();
            }
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Registers_that_delay_the_next_change_of_voters_are_named(ulong seed) =>
        Run(seed, [StoreName.Registers], static async (_, tools) =>
        {
            var health = tools.Members[0].Process!.Life.Health;
            foreach (var member in tools.Members[1..])
            {
                member.IsUnattended = true; // Otherwise their restarts would also stop the keys.
                member.Disk.IsSuspect = true;
                member.Disk[StoreName.Registers].WriteFaultOf = static _ => DiskFault.WriteFails;
            }
            await tools.AddAsync();
            await tools.UntilAsync(
                static () => "no store is named",
                () => health.Weaknesses.Any(static each => each is { Cause: "changing", Stores: ["registers"] }));
        });

    private static Task AllSayAsync(OperatorTools tools, string expected)
    {
        var views = tools.Members.Where(static member => member.IsOn).Select(static member =>
            member.Process is not { IsServing: true } process ? "no answer" : string.Join(
                "; ",
                process.Life.Health.Refreshed().Weaknesses
                    .Select(w => $"{string.Join(' ', w.Stores)} on {w.Member}: {w.Cause}")));
        return tools.UntilAsync(
            () => $"[{string.Join("] [", views)}] instead of [{expected}]", () => views.All(view => view == expected));
    }
}
