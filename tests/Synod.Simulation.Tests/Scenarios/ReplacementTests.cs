using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Discovery;
using Synod.Node.Settings;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Simulation.WholeNodes.Shares;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes are restarted and replaced. Each wait fails after a simulated minute.</summary>
public sealed class ReplacementTests
{
    /// <summary>A disk with so little free space takes no chunk.</summary>
    private const long BelowReserveBytes = 400 << 20;

    private static readonly StoreName[] AllStores = [.. NodeWorld.OtherStores];
    private static readonly byte[] Content = Encoding.ASCII.GetBytes("the second member lacks this chunk");

    /// <summary>One seed, or as many as <c>SYNOD_SEEDS</c> says, up to eight.</summary>
    public static TheoryData<ulong> Seeds => TestSeeds.UpToEight(countByDefault: 1);

    [Fact]
    public void A_member_that_lacks_a_chunk_delays_no_vote_of_one_that_loses_its_disk_twice() =>
        Run(1, AllStores, static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            var wiped = tools.Members[2];
            for (var times = 0; times < 2; times++)
            {
                wiped.Stop();
                wiped.Wipe();
                wiped.Disk.LeaveFree(times == 0 ? BelowReserveBytes : null);
                tools.Start(wiped);
                await tools.UntilAsync(static () => "no vote", () => Votes(wiped));
            }
            await tools.ReadyAsync(wiped);
            await tools.ProgressAsync();
        });

    [Fact]
    public void A_member_that_lacks_a_chunk_does_not_delay_the_replacement_of_a_dead_one() =>
        Run(1, AllStores, static async (_, tools) =>
        {
            await CrowdSecondAsync(tools);
            var dead = tools.Members[2];
            dead.Stop();
            await tools.ReadyAsync(await tools.AddAsync());
            await tools.RemoveAsync(dead);
            await tools.AwaitRemovalAsync();
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_removed_voter_stays_until_a_majority_has_its_chunks_or_it_is_down(bool dies) =>
        Run(1, [StoreName.Objects], async (world, tools) =>
        {
            var (slow, removed) = (tools.Members[1], tools.Members[2]);
            await CrowdSecondAsync(tools);
            removed.Disk.LeaveFree(BelowReserveBytes); // Otherwise the proofs would refuse the removal.

            await tools.RemoveAsync(removed);
            await world.Routines.DelayAsync(8000);

            Assert.Contains(tools.List!.Members, static member => member.Role == MemberRole.Leaving);
            if (dies)
            {
                removed.Stop();
            }
            else
            {
                slow.Disk.LeaveFree(null);
            }
            await tools.AwaitRemovalAsync();
            Assert.Equal(!dies, ToleranceJudge.HasChunk(slow, Content));
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_has_started_with_a_full_disk_lets_another_one_be_replaced(bool isDead) =>
        Run(1, [StoreName.Objects], async (world, tools) =>
        {
            var (full, old) = (tools.Members[1], tools.Members[2]);
            await tools.RestClientsAsync();
            await world.Routines.DelayAsync(1000);
            await full.TerminateAsync();
            full.Disk.LeaveFree(BelowReserveBytes);
            tools.Start(full);
            await world.Routines.DelayAsync(5000);
            if (isDead)
            {
                old.Stop();
            }

            await tools.ReadyAsync(await tools.AddAsync());
            await tools.RemoveAsync(old);
            await tools.AwaitRemovalAsync();
        });

    /// <summary>Without the removal on their disks, the two others would need three of four votes.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Members_that_are_ready_after_the_removal_of_a_dead_one_can_lose_power_and_a_disk(int wiped) =>
        Run(1, [], async (_, tools) =>
        {
            var dead = tools.Members[2];
            dead.Stop();
            await tools.ReadyAsync(await tools.AddAsync());
            await tools.RemoveAsync(dead);
            await tools.ReadyAsync(tools.Members);

            tools.Members.ForEach(static member => member.Stop());
            tools.Members[wiped].Wipe();
            tools.Members[wiped].Settings = tools.AsExisting(tools.Members[wiped]);
            tools.Members.ForEach(member => tools.Start(member));

            await tools.ReadyAsync(tools.Members);
            await tools.ProgressAsync();
        });

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void A_machine_may_be_switched_off_after_its_removal_although_its_successor_was_slow(ulong seed) =>
        Run(seed, [StoreName.Objects], static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            await new ToleranceJudge(world, Content).WatchAsync(async () =>
            {
                var (old, adding) = (tools.Members[0], tools.AddAsync());
                await tools.UntilAsync(static () => "no successor", () => tools.Members.Count == 4);
                tools.Members[3].Disk.LeaveFree(BelowReserveBytes);
                var successor = await adding;
                var removing = tools.RemoveAsync(old);
                await Task.WhenAny(removing, world.Routines.DelayAsync(5000));
                Assert.False(removing.IsCompleted);
                successor.Disk.LeaveFree(null);
                await removing;
                old.Stop();
                await tools.AwaitRemovalAsync();
            });
        });

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void The_replacement_of_a_running_member_never_weakens_a_store(ulong seed) =>
        Run(seed, AllStores, static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            await new ToleranceJudge(world, Content).WatchAsync(async () =>
            {
                var old = tools.Members[0];
                await tools.AddAsync();
                await tools.RemoveAsync(old);
                await tools.AwaitRemovalAsync();
                await tools.ReadyAsync(tools.Members[^1]);
            });
        });

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void A_deployment_that_starts_each_successor_first_never_weakens_a_store(ulong seed) =>
        Run(seed, AllStores, discovers: true, script: static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            await new ToleranceJudge(world, Content).WatchAsync(async () =>
            {
                foreach (var old in tools.Members.ToList())
                {
                    await tools.ReadyAsync(AddInstance(world, tools));
                    await DestroyAsync(tools, old);
                }
                await tools.AwaitRemovalAsync();
            });
        });

    /// <summary>After each change of members, a distant learner seems to lag for a moment.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_deployment_that_stops_all_old_instances_at_once_never_weakens_a_store(ulong seed) =>
        Run(seed, [NodeWorld.Group], discovers: true, script: static async (world, tools) =>
        {
            var old = tools.Members.ToList();
            foreach (var (_, _, link) in world.Network.All().Where(static each => Math.Max(each.From, each.To) >= 4))
            {
                link.DelayLeast = link.DelayMost = TimeSpan.FromMilliseconds(60);
            }
            await tools.ReadyAsync(old.ConvertAll(_ => AddInstance(world, tools)));
            await new ToleranceJudge(world).WatchAsync(
                () => Task.WhenAll(old.Select(member => DestroyAsync(tools, member))));
        });

    /// <summary>In this seed, four changes follow each other for longer than the grace of the last learner.</summary>
    [Fact]
    public void Quick_changes_of_members_do_not_use_up_the_grace_of_a_distant_learner() =>
        A_deployment_that_stops_all_old_instances_at_once_never_weakens_a_store(8);

    [Fact]
    public void The_judge_of_tolerance_finds_a_removal_before_the_addition()
    {
        var world = new NodeWorld(1);
        var tools = new OperatorTools(world, new(1));
        world.Clients.Start(StoreName.Keys);
        world.Run(async () =>
        {
            await tools.FoundAsync();
            await new ToleranceJudge(world).WatchAsync(async () =>
            {
                await tools.RemoveAsync(tools.Members[0]);
                await tools.AddAsync();
            });
        });
        Assert.Contains("keys can take 0 failures instead of 1", world.Violations[0], StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_vote_moves_without_the_chunks_and_its_member_stays_until_they_are_copied() =>
        Run(1, AllStores, discovers: true, script: static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            var (old, successor) = (tools.Members[0], AddInstance(world, tools));
            successor.Disk.LeaveFree(BelowReserveBytes);
            await tools.ReadyAsync(successor);

            await new ToleranceJudge(world).WatchAsync(old.TerminateAsync);

            await world.Routines.DelayAsync(5000);
            Assert.Equal(MemberRole.Leaving, tools.List!.Members.Single(static member => member.Name == "n1").Role);
            successor.Disk.LeaveFree(null);
            tools.Members.Remove(old);
            await tools.AwaitRemovalAsync();
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_stopping_instance_waits_for_a_slow_copy_of_its_chunks() =>
        Run(1, [StoreName.Objects], discovers: true, script: static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            HashSet<NodeDisk> slow = [];
            world.TuneObjects = (machine, given) => given with { Disk = new SlowChunkDisk(machine, given.Disk, slow) };
            var successor = AddInstance(world, tools);
            slow.Add(successor.Disk);
            await tools.ReadyAsync(successor);
            var old = tools.Members[0].Process!;

            var stopping = tools.Members[0].TerminateAsync();
            await world.Routines.DelayAsync(15_000);
            slow.Clear();
            await tools.UntilAsync(static () => "it does not stop", () => stopping.IsCompleted);

            Assert.Equal(0, old.CountOf(nameof(DiscoveryLog.VoteNotTransferred)));
            Assert.Equal(1, old.CountOf(nameof(DiscoveryLog.StopAwaitsCopies)));
            Assert.True(ToleranceJudge.HasChunk(successor, Content));
        });

    [Fact]
    [Trait("Category", "Slow")]
    public void A_former_voter_passes_its_chunks_on_although_the_voters_have_changed_twice_since() =>
        Run(1, [StoreName.Objects], discovers: true, script: static async (world, tools) =>
        {
            await CrowdSecondAsync(tools);
            var (old, successor) = (tools.Members.ToList(), AddInstance(world, tools));
            successor.Disk.LeaveFree(BelowReserveBytes);
            await tools.ReadyAsync(successor);
            await Task.WhenAll(old[0].TerminateAsync(), old[2].TerminateAsync());
            await old[1].TerminateAsync();
            Assert.Equal([successor.Process!.Record.Node], tools.List!.Voters.Voters);

            successor.Disk.LeaveFree(null);
            tools.Start(old[0]);

            await tools.UntilAsync(static () => "no copy", () => tools.List!.Members.All(
                static member => member.Role != MemberRole.Leaving));
            Assert.True(ToleranceJudge.HasChunk(successor, Content));
        });

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public void Instances_that_restart_with_their_disks_change_no_member(ulong seed) =>
        Run(seed, AllStores, discovers: true, script: static async (world, tools) =>
        {
            // A voter keeps its vote only if it has a note of each other one. The first ones come before the founding.
            await world.Routines.DelayAsync(1000);
            var before = tools.List!.Number;
            foreach (var member in tools.Members)
            {
                var began = world.Routines.Now;
                await member.TerminateAsync();
                Assert.InRange(world.Routines.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(2));
                await tools.ProgressAsync();
                await world.Routines.DelayAsync(3000);
                tools.Start(member);
                await tools.ReadyAsync(member);
            }
            Assert.Equal(before, tools.List!.Number);
        });

    [Fact]
    public void Instances_that_have_given_up_their_votes_together_return_with_a_first_store_of_registers() =>
        Run(1, [], discovers: true, script: static async (world, tools) =>
        {
            var stopped = tools.Members[1..];
            await Task.WhenAll(stopped.Select(static member => member.TerminateAsync()));
            Assert.Single(tools.List!.Voters.Voters);
            world.Stores.Add(StoreName.Registers);
            world.Clients.Start(StoreName.Registers);

            stopped.ForEach(member => tools.Start(member, [StoreName.Registers]));

            await tools.UntilAsync(static () => "no full strength", () => tools.Members.TrueForAll(
                static member => member.IsReady && member.Process!.FailuresTolerated == 1));
            await tools.ProgressAsync();
        });

    /// <summary>The second one stops without knowing of the first, while that ends, or afterwards.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(0, true)]
    [InlineData(150, false)]
    [InlineData(3000, false)]
    public void Two_of_three_instances_stop_for_good_and_leave_the_third_its_quorum(int milliseconds, bool isCut) =>
        Run(1, AllStores, discovers: true, script: async (world, tools) =>
        {
            var last = tools.Members.Single(
                static member => member.Process!.Keys.Node.Status is var status && status.Leader == status.Self);
            var (first, second) = tools.Members.FindAll(member => member != last) is [var a, var b] ? (b, a) : default;
            var (there, back) = (world.Network[first.Index, second.Index], world.Network[second.Index, first.Index]);
            there.IsCut = there.Keeps = back.IsCut = back.Keeps = isCut;
            var stopping = DestroyAsync(tools, first);
            await world.Routines.DelayAsync(milliseconds);
            await Task.WhenAll(stopping, DestroyAsync(tools, second));
            await tools.ProgressAsync();
            await tools.AuditAsync(last);
        });

    private static bool Votes(NodeMachine machine) => machine.Process is { IsServing: true } process
        && process.Keys.Node.Membership.List is { } list && list.Names(process.Record.Node, process.Record.Identity)
        && list.Voters.IsVoter(process.Record.Node);

    /// <summary>Afterwards only the first and the third member have <see cref="Content"/>.</summary>
    private static Task CrowdSecondAsync(OperatorTools tools)
    {
        tools.Members[1].Disk.LeaveFree(BelowReserveBytes);
        return tools.RetryAsync("no upload", () => PlainWrites.UploadAsync(
            tools.Members[0].Process!.Find(StoreName.Objects)!, StoreCalls.Bucket, "kept", Content));
    }

    private static NodeMachine AddInstance(NodeWorld world, OperatorTools tools)
    {
        var machine = world.Machines.First(static machine => machine.Settings is null);
        machine.Settings = new CommandLine($"n{machine.Index + 1}", [])
        {
            Discovery = tools.Members[0].Settings.Discovery! with
            {
                Find = _ => Task.FromResult<IReadOnlyList<NodeUrl>>(tools.Members.ConvertAll(static m => m.Url)),
            },
        };
        tools.Members.Add(machine);
        tools.Start(machine);
        return machine;
    }

    private static async Task DestroyAsync(OperatorTools tools, NodeMachine machine)
    {
        await machine.TerminateAsync();
        machine.Wipe();
        tools.Members.Remove(machine);
    }
}
