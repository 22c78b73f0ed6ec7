using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A lease and a session on whole nodes, while no leader stays for half of their time.</summary>
public sealed class AgeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(20);

    /// <summary>The client renews once, when several leaders have recorded its silence, and then dies.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("move", 3, 1.2)]
    [InlineData("restart", 3, 1.3)]
    [InlineData("kill", 3, 1.4)]
    [InlineData("wipe", 3, 1.3)]
    [InlineData("restart", 1, 3)]
    public void A_dead_clients_lease_and_session_end_however_often_the_leader_changes(
        string change, int members, double livesMax) => Assert.All(TestSeeds.FromEnvironment(new(1, 1)).All, seed =>
    {
        var world = new NodeWorld(seed, options: new NodeWorldOptions { HasTree = true, Founders = members });
        var tools = new OperatorTools(world, new Chance(seed));
        world.Run(async () =>
        {
            await tools.FoundAsync();
            world.Routines.Start(() => ChangeLeadersAsync(world, tools, change));
            await Task.WhenAll(
                JudgeAsync(new TimedThing.Lease(1, TimeToLive)), JudgeAsync(new TimedThing.Session(1, TimeToLive)));
        });
        Assert.True(world.Violations.Count == 0, $"seed {seed}: {string.Join("; ", world.Violations)}");

        async Task JudgeAsync(TimedThing thing)
        {
            StoreAt? Store() => tools.Members.Find(static member => member.IsReady)?.Process!.Find(thing.Store);
            await tools.RetryAsync("no creation", async () => Store() is { } at && await thing.CreateAsync(at));
            await world.Routines.DelayAsync(TimeToLive * 0.7);
            var (asked, leaders) = (default(Instant), world.LeadersOf(thing.Store));
            await tools.RetryAsync("no renewal", async () =>
            {
                asked = world.Scheduler.Now;
                return Store() is { } at && await thing.RenewAsync(at);
            });
            await world.Routines.DelayAsync(TimeToLive * 0.7); // The wait that follows ends after a minute.
            await tools.RetryAsync($"{thing} does not end", async () =>
                Store() is { } at && await NodeClients.AwaitAsync(at.Process, thing.CountAsync(at)) is { Value: 0 });
            var (lived, changes) = (world.Scheduler.Now - asked, world.LeadersOf(thing.Store) - leaders);
            output.WriteLine($"seed {seed}: {thing} has lived for {lived}, with {changes} changes of leader");
            var grace = thing is TimedThing.Lease ? TimeToLive / 2 : TimeSpan.Zero;
            Assert.InRange(lived, TimeToLive, (TimeToLive * livesMax) + (grace * (members == 1 ? 2 : 1)));
            Assert.True(changes >= 3, $"{thing} has seen {changes} changes of leader");
        }
    });

    /// <summary>A leader that has just started knows only the last record, and not the time since then.</summary>
    [Fact]
    public void A_lease_ends_within_twice_its_time_although_each_leader_has_just_started()
    {
        var world = new NodeWorld(1, options: new NodeWorldOptions { Founders = 1 });
        var tools = new OperatorTools(world, new Chance(1));
        var lease = new TimedThing.Lease(1, TimeSpan.FromMinutes(2));
        world.Run(async () =>
        {
            await tools.FoundAsync();
            var member = tools.Members[0];
            StoreAt Keys() => member.Process!.Find(StoreName.Keys)!;
            Assert.True(await lease.CreateAsync(Keys()));
            for (var terms = 0; terms < 8; terms++)
            {
                await world.Routines.DelayAsync(lease.TimeToLive / 4);
                member.Stop();
                tools.Start(member);
                await tools.ReadyAsync(member);
            }
            Assert.Equal(0UL, (await lease.CountAsync(Keys()))?.Value);
        });
        Assert.Empty(world.Violations);
    }

    /// <summary>A loop that waits for a write in each renewal can lose its last leases.</summary>
    [Fact]
    public void Leases_that_are_renewed_one_after_another_share_their_writes_after_each_change_of_leader()
    {
        var world = new NodeWorld(1);
        var tools = new OperatorTools(world, new Chance(1));
        var leases = Enumerable.Range(1, 200).Select(static id => new TimedThing.Lease(id, TimeToLive)).ToList();
        world.Run(async () =>
        {
            await tools.FoundAsync();
            var keys = tools.Members.ConvertAll(static member => member.Process!.Find(StoreName.Keys)!);
            Assert.DoesNotContain(false, await Task.WhenAll(leases.Select(lease => lease.CreateAsync(keys[0]))));
            for (var changes = 0; changes < 3; changes++)
            {
                var next = keys.Find(static at => at.Log!.Status.Leader != at.Log.Status.Self)!.Log!;
                keys.ForEach(at => at.Log!.TransferLeadership(next.Status.Self));
                await world.Routines.DelayAsync(1500);
                Assert.Equal(next.Status.Self, next.Status.Leader);

                var (before, began) = (next.Status.ChosenUpTo.Number, world.Scheduler.Now);
                foreach (var lease in leases)
                {
                    Assert.True(await lease.RenewAsync(keys[0]));
                }
                var writes = next.Status.ChosenUpTo.Number - before;
                output.WriteLine($"{leases.Count} renewals: {world.Scheduler.Now - began}, {writes} writes");
                Assert.InRange(writes, 0UL, (ulong)leases.Count / 10);
                await world.Routines.DelayAsync(500);
            }
        });
        Assert.Empty(world.Violations);
    }

    /// <summary>The files have a record of its silence, but not the renewal that followed.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("recover", "lease")]
    [InlineData("recover", "session")]
    [InlineData("restore", "lease")]
    [InlineData("restore", "session")]
    public void A_renewal_that_was_lost_with_the_cluster_still_holds(string rescue, string kind)
    {
        var world = new NodeWorld(1, options: new NodeWorldOptions { HasTree = true });
        var tools = new OperatorTools(world, new Chance(1));
        TimedThing thing =
            kind == "lease" ? new TimedThing.Lease(1, TimeToLive) : new TimedThing.Session(1, TimeToLive);
        StoreAt? Store() => tools.Members.Find(static member => member.IsReady)?.Process!.Find(thing.Store);
        world.Run(async () =>
        {
            await tools.FoundAsync();
            await tools.RetryAsync("no creation", async () => Store() is { } at && await thing.CreateAsync(at));
            await world.Routines.DelayAsync(TimeToLive * 0.7);
            var survivor = tools.Members[0];
            var backup = await survivor.Process!.CallAsync(ClusterChanges.BackUpAsync);
            await survivor.TerminateAsync();
            var asked = world.Scheduler.Now;
            await tools.RetryAsync("no renewal", async () => Store() is { } at && await thing.RenewAsync(at));

            tools.Members.ForEach(static member => member.Stop());
            if (rescue == "restore")
            {
                await tools.FoundAsync(founder => new OfflineTool(founder).Restore(backup!));
            }
            else
            {
                new OfflineTool(survivor).Recover();
                tools.Start(survivor);
            }

            await tools.RetryAsync($"{thing} does not end", async () =>
                Store() is { } at && await NodeClients.AwaitAsync(at.Process, thing.CountAsync(at)) is { Value: 0 });
            Assert.InRange(world.Scheduler.Now - asked, TimeToLive, TimeToLive * 1.5);
        });
        Assert.Empty(world.Violations);
    }

    /// <summary>Restarts hit all members in turn, so none has counted all the time.</summary>
    private static async Task ChangeLeadersAsync(NodeWorld world, OperatorTools tools, string change)
    {
        for (var turn = 0; ; turn++)
        {
            await world.Routines.DelayAsync(tools.Members.Count == 1 ? 9500 : 1000);
            var member = tools.Members[turn % tools.Members.Count];
            if (change == "move")
            {
                foreach (var store in (StoreName[])[StoreName.Keys, NodeWorld.Tree])
                {
                    tools.Members.ForEach(
                        each => each.Process!.Find(store)!.Log!.TransferLeadership(member.Process!.Record.Node));
                }
                continue;
            }
            if (change == "kill")
            {
                member.Stop();
            }
            await member.TerminateAsync();
            if (change == "wipe")
            {
                member.Wipe();
                member.Settings = tools.AsExisting(member);
            }
            tools.Start(member);
            await tools.ReadyAsync(member);
        }
    }
}
