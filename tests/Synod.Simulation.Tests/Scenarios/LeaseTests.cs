using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Outcomes;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>
/// Leases while leaders die, sleep and come back. A lease never ends before the time that its holder was told, whatever
/// leaders, partitions, pauses and disks do; and the lease of a dead holder does end.
/// </summary>
public sealed class LeaseTests
{
    private const long TtlSeconds = 10;

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(TtlSeconds);

    /// <summary>
    /// How much longer than its time to live a lease lives on the leader's clock, and a drift of that clock.
    /// </summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1) + (Ttl * 0.002);

    /// <summary>What a decree takes from being due to having been applied everywhere.</summary>
    private static readonly TimeSpan Choosing = TimeSpan.FromMilliseconds(300);

    public static TheoryData<ulong> Seeds => [1, 2, 3, 4, 5, 6];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_idle_cluster_ends_a_lease_on_every_node_in_time(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        new LeaseClient(world).Grant(Scenario.FollowersOf(world)[0], TtlSeconds);
        EndsWithin(world, Ttl, Ttl + Margin + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_killed_leader_does_not_shorten_a_lease_and_lengthens_it_by_half_at_most(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        new LeaseClient(world).Grant(Scenario.FollowersOf(world)[0], TtlSeconds);
        world.Run(Ttl * 0.7);
        Scenario.LeaderOf(world).Kill();
        EndsWithin(world, Ttl * 0.3, (Ttl * 0.5) + Margin + (Scenario.ElectionTimeout * 2) + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Changes_of_leader_do_not_keep_the_lease_of_a_dead_holder_alive(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        new LeaseClient(world).Grant(Scenario.FollowersOf(world)[0], TtlSeconds);
        for (var change = 0; change < 4; change++)
        {
            world.Run(Ttl * 0.65);
            var killed = Scenario.LeaderOf(world);
            killed.Kill();
            world.Until(Scenario.ElectionTimeout * 3, () => world.Leader() is { } leader && leader != killed);
            killed.Boot();
        }
        EndsWithin(world, TimeSpan.Zero, Choosing);
        Scenario.AssertGoodEnd(world);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_leader_that_sleeps_past_the_deadline_does_no_harm_when_it_wakes(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        var follower = Scenario.FollowersOf(world)[0];
        client.Grant(follower, TtlSeconds);
        var sleeper = Scenario.LeaderOf(world);
        sleeper.Pause();
        world.Run(Ttl * 0.5);
        // Renewed under the new leader: the sleeper, which knows only the old deadline, must not end it.
        Assert.Equal(TtlSeconds, client.Renew(follower));
        world.Run(Ttl * 0.7);
        sleeper.Resume();
        world.Run(Ttl * 0.1);
        Assert.All(world.Machines, machine => Assert.Equal(1, StoreOf(machine).LeaseCount));
        EndsWithin(world, Ttl * 0.2, (Ttl * 0.2) + Margin + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_lease_that_is_renewed_lives_through_any_number_of_leaders(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        client.Grant(world.Machines[0], TtlSeconds);
        for (var round = 0; round < 6; round++)
        {
            var victim = world.Machines[round % 3];
            victim.Kill();
            world.Run(Ttl * 0.3);
            Assert.Equal(TtlSeconds, client.Renew(world.Machines[(round + 1) % 3]));
            victim.Boot();
            world.Run(Ttl * 0.2);
        }
        EndsWithin(world, Ttl * 0.8, Ttl + Margin + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    /// <summary>
    /// A leader is cut off with writes under way that no other node has seen, sleeps for 20 s, and wakes for a moment.
    /// The others have gone on, and the lease is renewed all the time. Then the new leader dies, and the next one finds
    /// the sleeper's decrees in slots that are still free, and must propose them again. They must not end the lease.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Decrees_of_a_deposed_leader_do_not_end_a_lease_that_was_renewed_since(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        var old = Scenario.LeaderOf(world);
        var other = Scenario.FollowersOf(world)[0];
        client.Grant(other, TtlSeconds);
        world.Run(TimeSpan.FromMilliseconds(100));

        Scenario.Isolate(world, old);
        for (var i = 0; i < 60; i++)
        {
            LeaseClient.Submit(old, LeaseClient.PutSomething);
        }
        world.Run(TimeSpan.FromMilliseconds(20));
        old.Pause();
        for (var i = 0; i < 5; i++)
        {
            world.Run(TimeSpan.FromSeconds(4));
            Assert.Equal(TtlSeconds, client.Renew(other));
        }
        old.Resume();
        world.Run(TimeSpan.FromMilliseconds(50));
        world.Network.HealAll();
        world.Run(TimeSpan.FromMilliseconds(500));

        Assert.Equal(TtlSeconds, client.Renew(other));
        var renewedAt = world.Scheduler.Now;
        var second = Scenario.LeaderOf(world);
        Assert.NotEqual(old, second);
        second.Kill();
        world.Until(TimeSpan.FromSeconds(5), () => world.Leader() is { } leader && leader != second);
        var watched = second == other ? Scenario.LeaderOf(world) : other;
        world.Until(Ttl, () => StoreOf(watched).LeaseCount == 0);
        var lived = world.Scheduler.Now - renewedAt;
        Assert.True(lived >= Ttl, $"a lease of {Ttl} was over {lived} after its renewal was acknowledged");
    }

    /// <summary>
    /// The same with an expiry: the leader that is cut off finds the lease due on its own clock and proposes its end,
    /// in a slot that the next leader never filled. The leader after that one proposes it again.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_expiry_that_a_deposed_leader_proposed_ends_no_lease_that_was_renewed_since(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        var old = Scenario.LeaderOf(world);
        var other = Scenario.FollowersOf(world)[0];
        client.Grant(other, 2);
        for (var i = 0; i < 8; i++)
        {
            LeaseClient.Submit(old, LeaseClient.PutSomething); // Fills slots above those that the next leader uses.
        }
        Scenario.Isolate(world, old);
        for (var i = 0; i < 12; i++)
        {
            LeaseClient.Submit(old, LeaseClient.PutSomething);
            world.Run(TimeSpan.FromMilliseconds(300));
            if (world.Leader() is { } leader && leader != old)
            {
                client.Renew(other);
            }
        }
        world.Network.HealAll();
        world.Run(TimeSpan.FromMilliseconds(50));
        var told = client.Renew(other);
        var renewedAt = world.Scheduler.Now;
        if (told == 0)
        {
            return; // Over before the next leader began: nothing to see with this seed.
        }
        Scenario.LeaderOf(world).Kill();
        world.Until(TimeSpan.FromSeconds(8), () => world.Machines.Any(machine => machine.IsWell
            && StoreOf(machine).LeaseCount == 0));
        var lived = world.Scheduler.Now - renewedAt;
        Assert.True(
            lived >= TimeSpan.FromSeconds(told), $"the holder was told {told} s, and the lease was over after {lived}");
    }

    /// <summary>
    /// A client revokes its lease and takes a new one under the same id, while the leader finds the old one due. What
    /// the leader proposes then is about the old lease, and is chosen after the new one was granted.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_expiry_does_not_end_a_lease_that_was_granted_again_under_the_same_id(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        new LeaseClient(world).Grant(world.Machines[0], 2);
        world.Run(TimeSpan.FromSeconds(2.7));
        GrantAnewWhileDisksStall(world);
        EndsWithin(world, Ttl - TimeSpan.FromSeconds(1), Ttl + Margin + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    /// <summary>
    /// The same with what the old lease had left, which the next leader must not take for the new one's time.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_remaining_time_of_a_lease_does_not_count_for_one_that_was_granted_again_under_the_same_id(
        ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        new LeaseClient(world).Grant(world.Machines[0], TtlSeconds);
        world.Run((Ttl + Margin) / 2 - TimeSpan.FromMilliseconds(300));
        GrantAnewWhileDisksStall(world);
        Scenario.LeaderOf(world).Kill();
        EndsWithin(world, Ttl - TimeSpan.FromSeconds(1), Ttl + Margin + (Scenario.ElectionTimeout * 2) + Choosing);
        Scenario.AssertGoodEnd(world);
    }

    /// <summary>All disks stall for 2.5 s while a lease of 3 s is renewed: the renewal needs no disk.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_lease_is_renewed_while_disks_stall(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        var follower = Scenario.FollowersOf(world)[0];
        Assert.Equal(3, client.Grant(follower, 3));
        world.Run(TimeSpan.FromMilliseconds(500));
        foreach (var machine in world.Machines)
        {
            machine.Disk.StalledUntil = world.Scheduler.Now + TimeSpan.FromSeconds(2.5);
        }
        var asked = world.Scheduler.Now;
        Assert.Equal(3, client.Renew(follower));
        Assert.True(world.Scheduler.Now - asked < TimeSpan.FromSeconds(1), "The renewal waited for a disk.");
        EndsWithin(world, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(4.1) + Choosing);
    }

    /// <summary>
    /// The leader's disk is full for a long time. The others have room, so what it proposes is chosen.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_full_disk_of_the_leader_keeps_no_lease_of_a_dead_holder_alive(ulong seed)
    {
        var world = Scenario.Formed(3, seed, o => o with { Journal = RandomWorld.TinyJournal() });
        var leader = Scenario.LeaderOf(world);
        new LeaseClient(world).Grant(Scenario.FollowersOf(world)[0], TtlSeconds);
        leader.Medium.CapacityBytes = leader.Medium.UsedBytes;
        Assert.True(
            world.Until(Ttl / 2, () =>
            {
                LeaseClient.Submit(leader, LeaseClient.PutSomething);
                return leader.Life!.Node!.Status.NoSpace is not null;
            }),
            world.Describe());
        EndsWithin(world, TimeSpan.Zero, Ttl + Margin + Choosing);
        Assert.Equal(leader, world.Leader());
        Assert.NotNull(leader.Life!.Node!.Status.NoSpace);
        leader.Medium.CapacityBytes = long.MaxValue;
        Scenario.AssertGoodEnd(world);
    }

    /// <summary>A grant that waits for slow disks tells its holder only the time that is left.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_grant_that_took_long_does_not_promise_the_whole_time_from_its_answer_on(ulong seed)
    {
        var world = Scenario.Formed(3, seed);
        var client = new LeaseClient(world);
        foreach (var machine in world.Machines)
        {
            machine.Disk.StalledUntil = world.Scheduler.Now + TimeSpan.FromSeconds(2.5);
        }
        var told = client.Grant(Scenario.FollowersOf(world)[0], 4);
        Assert.InRange(told, 1, 3);
        EndsWithin(world, TimeSpan.FromSeconds(told), TimeSpan.FromSeconds(5.1) + Choosing);
    }

    [Fact]
    public void An_idle_cluster_writes_nothing_with_leases_or_without_and_renewals_write_nothing()
    {
        var world = Scenario.Formed(3, 1);
        var client = new LeaseClient(world);
        world.Run(TimeSpan.FromSeconds(2));
        var before = ChosenUpTo(world);
        world.Run(TimeSpan.FromSeconds(20));
        Assert.Equal(before, ChosenUpTo(world));
        client.Grant(world.Machines[0], TtlSeconds);
        world.Run(TimeSpan.FromSeconds(1));
        before = ChosenUpTo(world);
        for (var i = 0; i < 10; i++)
        {
            world.Run(Ttl / 3);
            Assert.Equal(TtlSeconds, client.Renew(world.Machines[i % 3]));
        }
        Assert.Equal(before, ChosenUpTo(world));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Thousands_of_leases_that_end_at_once_need_no_more_time_than_one()
    {
        const int Commands = 20;
        var world = Scenario.Formed(3, 1, options => options with { OutstandingMax = 32_000 });
        var requests = new Write[Commands * LeaseLimits.LeasesPerCommandMax];
        for (var i = 0; i < requests.Length; i++)
        {
            var id = i + 1;
            requests[i] = LeaseClient.Submit(
                world.Machines[0], writer => writer.LeaseGrant(new LeaseGrant(id, TtlSeconds)));
        }
        Assert.True(world.Until(Ttl / 2, () => requests.All(request => request.Ended)), world.Describe());
        Assert.All(requests, request => Assert.IsType<LeaseGrantOutcome>(request.Outcome));
        EndsWithin(world, TimeSpan.Zero, Ttl + Margin + (Choosing * 5));
        Scenario.AssertGoodEnd(world);
    }

    /// <summary>
    /// Lease 7 is revoked and granted again; both are chosen 600 ms later, and with them what the leader proposed
    /// meanwhile.
    /// </summary>
    private static void GrantAnewWhileDisksStall(World world)
    {
        foreach (var machine in world.Machines)
        {
            machine.Disk.StalledUntil = world.Scheduler.Now + TimeSpan.FromMilliseconds(600);
        }
        var leader = Scenario.LeaderOf(world);
        var revoked = LeaseClient.Submit(leader, writer => writer.LeaseRevoke(7));
        var granted = LeaseClient.Submit(leader, writer => writer.LeaseGrant(new LeaseGrant(7, TtlSeconds)));
        Assert.True(world.Until(TimeSpan.FromSeconds(1), () => revoked.Ended && granted.Ended), world.Describe());
        Assert.IsType<LeaseRevokeOutcome>(revoked.Outcome);
        Assert.IsType<LeaseGrantOutcome>(granted.Outcome);
    }

    private static ulong ChosenUpTo(World world) => Scenario.LeaderOf(world).Life!.Node!.Status.ChosenUpTo.Number;

    private static OrderedStore StoreOf(Machine machine) => machine.Life!.Node!.State.Store;

    private static void EndsWithin(World world, TimeSpan least, TimeSpan most)
    {
        var began = world.Scheduler.Now;
        var ended = world.Until(most, () => world.Machines.Where(m => m.IsWell).All(m => StoreOf(m).LeaseCount == 0));
        var took = world.Scheduler.Now - began;
        Assert.True(ended, $"the lease lives after {took}: {world.Describe()}");
        Assert.True(took >= least, $"the lease ended after {took}, before {least}");
    }
}
