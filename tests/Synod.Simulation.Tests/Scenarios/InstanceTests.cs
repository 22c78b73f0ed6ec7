using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Discovery;
using Synod.Node.Logging;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Operators;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes with discovery, when their disks or their source of addresses fail.</summary>
[Trait("Category", "Slow")]
public sealed class InstanceTests
{
    [Fact]
    public void An_instance_with_a_copy_of_a_running_disk_stops() =>
        Run(1, [], discovers: true, script: static async (_, tools) =>
        {
            var (original, copy) = (tools.Members[2], tools.FreeMachine);
            (copy.Disk, copy.Settings, copy.IsHidden) = (original.Disk.Copy(), original.Settings, true);

            copy.Start();

            await tools.UntilAsync(() => $"the copy runs: {copy.LastStop}", () => copy.LastStop is not null);
            copy.Stop();
            await HasFullStrengthAsync(tools);
            await tools.AuditAsync(original);
        });

    [Fact]
    public void An_instance_without_its_identity_moves_its_files_aside_and_joins_again() =>
        Run(1, [], discovers: true, script: static async (_, tools) =>
        {
            var member = tools.Members[0];
            var former = member.Process!.Record.Identity;
            member.Stop();
            Array.ForEach(["identity", "identity-copy"], name => member.Disk[StoreName.Keys].Rot(name, 20, bits: 1));
            member.Disk.IsSuspect = true;

            tools.Start(member);

            await tools.ReadyAsync(member);
            Assert.Equal(1, member.Process.CountOf(nameof(NodeLog.FilesMovedAside)));
            Assert.NotEqual(former, member.Process.Record.Identity);
            await HasFullStrengthAsync(tools);
            await tools.AuditAsync(member);
        });

    /// <summary>An incomplete list could lack the instances that have the data.</summary>
    [Fact]
    public void Empty_instances_found_no_cluster_while_their_source_fails() =>
        Run(1, [], discovers: true, script: static async (world, tools) =>
        {
            var (spares, isBroken) = (world.Machines.Skip(3).Take(3).ToList(), true);
            var source = tools.Members[0].Settings.Discovery!;
            var failing = source with
            {
                Find = stop => isBroken
                    ? throw new IncompleteListException("a name server fails", spares.ConvertAll(static m => m.Url))
                    : source.Find(stop),
            };
            foreach (var spare in spares)
            {
                spare.Settings = new CommandLine($"spare{spare.Index}", []) { Discovery = failing };
                spare.Start();
            }
            await world.Routines.DelayAsync(10_000);
            Assert.All(spares, static spare => Assert.False(spare.Process!.IsServing));

            isBroken = false;

            await tools.ReadyAsync(spares);
            Assert.Equal(6, tools.List!.Members.Count);
        });

    [Fact]
    public void An_instance_that_is_cut_off_stops_without_a_successor() =>
        Run(1, [], discovers: true, script: static async (world, tools) =>
        {
            var (member, process) = (tools.Members[0], tools.Members[0].Process!);
            tools.Accidents.Isolate([member]);

            var ended = member.TerminateAsync();

            await tools.UntilAsync(static () => "it does not stop", () => ended.IsCompleted);
            Assert.Equal(1, process.CountOf(nameof(DiscoveryLog.VoteNotTransferred)));
            world.Network.HealAll();
            tools.Start(member);
            await HasFullStrengthAsync(tools);
        });

    [Fact]
    public void A_voter_does_not_wait_for_a_successor_that_fails_its_proof() =>
        Run(1, [], discovers: true, script: static async (world, tools) =>
        {
            var learner = tools.FreeMachine;
            learner.Settings = new CommandLine("learner", []) { Discovery = tools.Members[0].Settings.Discovery };
            tools.Members.Add(learner);
            learner.Start();
            await tools.ReadyAsync(learner);
            foreach (var voter in tools.Members[..3])
            {
                world.Network[voter.Index, learner.Index].LostLane = PeerLane.Bulk;
            }
            var stopping = tools.Members[0].Process!;

            await tools.Members[0].TerminateAsync();

            Assert.Equal(0, stopping.CountOf(nameof(DiscoveryLog.VoteNotTransferred)));
            Assert.False(tools.List!.Members.Single(static member => member.Name == "learner").IsVoter);
        });

    /// <summary>Each new leader, and each further learner, begins with a proof and a grace of its own.</summary>
    [Theory]
    [InlineData(3, 1, 1, 2)] // The leader loses its vote first.
    [InlineData(1, 3, 0)]
    public void Stopping_voters_lose_their_votes_in_time_although_all_proofs_fail(
        ulong seed, int learners, params int[] stops) =>
        Run(seed, [], discovers: true, script: async (world, tools) =>
        {
            var voters = tools.Members.ToList();
            for (var number = 0; number < learners; number++)
            {
                var learner = tools.FreeMachine;
                learner.Settings = new CommandLine($"learner{number}", []) { Discovery = voters[0].Settings.Discovery };
                tools.Members.Add(learner);
                learner.Start();
                await tools.ReadyAsync(learner);
            }
            foreach (var learner in tools.Members[3..])
            {
                voters.ForEach(voter => world.Network[voter.Index, learner.Index].LostLane = PeerLane.Bulk);
            }
            var stopping = stops.Select(each => voters[each].Process!).ToList();

            await Task.WhenAll(stops.Select(each => voters[each].TerminateAsync()));

            Assert.All(stopping, static each => Assert.Equal(0, each.CountOf(nameof(DiscoveryLog.VoteNotTransferred))));
            Assert.Equal(voters.Count - stops.Length, tools.List!.Voters.Voters.Count);
        });

    [Fact]
    public void The_status_allows_no_failure_until_an_instance_that_gave_way_to_another_zone_is_back() =>
        Run(1, [.. NodeWorld.OtherStores], discovers: true, script: static async (world, tools) =>
        {
            var (added, source) = (tools.FreeMachine, tools.Members[0].Settings.Discovery!);
            var inOtherZone = source with { Autopilot = source.Autopilot with { Zone = "other" } };
            added.Settings = new CommandLine("added", []) { Flags = [.. world.Stores], Discovery = inOtherZone };
            tools.Members.Add(added);
            added.Start();
            await tools.UntilAsync(static () => "no voter gives way", () => tools.Members.Exists(WasRemoved));
            var removed = tools.Members.Find(WasRemoved)!;
            removed.Stop();
            tools.Members.Remove(removed);
            await HasFullStrengthAsync(tools);

            await tools.Members[0].TerminateAsync();
            tools.Members.RemoveAt(0);

            var states = await Task.WhenAll(tools.Members.Select(static m => m.Process!.Life.Health.ProveAsync()));
            Assert.All(states, static state => Assert.Equal(0, state.FailuresTolerated));
            tools.Members.Add(removed);
            removed.Start();
            await tools.ReadyAsync(removed);
            tools.Members[0].Stop();
            tools.Members[0].Wipe();
            await tools.ProgressAsync();
            await tools.AuditAsync(removed);

            static bool WasRemoved(NodeMachine machine) =>
                machine.LastStop?.Contains("has removed this member", StringComparison.Ordinal) == true;
        });

    private static Task HasFullStrengthAsync(OperatorTools tools) => tools.UntilAsync(
        static () => "no full strength",
        () => tools.Members.TrueForAll(static each => each.IsReady && each.Process!.FailuresTolerated == 1));
}
