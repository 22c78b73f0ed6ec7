using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.KeyValue.Reads;
using Synod.Paxos.Multi;
using Synod.Simulation.Network;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using static Synod.Simulation.Tests.SlowCluster;
using Answer = Synod.Simulation.WholeNodes.Clients.Answer;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Whole nodes with the timers of the product, on lines with a rate. All times are simulated.</summary>
[Trait("Category", "System")]
public sealed class SlowLinkTests(ITestOutputHelper output)
{
    public static TheoryData<ulong> Seeds => [1, 2, 3, 4, 5, 6, 11, 15];

    /// <summary>A line of 1 Mbit/s needs longer for one value than a request may last without progress.</summary>
    [Theory]
    [InlineData("keys", 20, 40, 1)]
    [InlineData("keys", 10, 150, 10)]
    [InlineData("keys", 1, 150, 1)]
    [InlineData("registers", 20, 40, 1)]
    [InlineData("registers", 10, 150, 10)]
    [InlineData("registers", 1, 150, 1)]
    public void Long_values_cross_each_line_once(string store, int mbit, int roundTrip, int atOnce) =>
        Run(store, async cluster =>
        {
            await cluster.SlowDownAsync(mbit, roundTrip);
            var leaders = cluster.World.LeadersOf(StoreName.Keys);
            foreach (var member in cluster.Members)
            {
                var meter = cluster.Measure();
                var writes = Enumerable.Range(0, atOnce).Select(_ => cluster.WriteAsync(member, Megabyte));
                Assert.DoesNotContain(false, await Task.WhenAll(writes));
                await cluster.World.Routines.DelayAsync(1000);
                var copies = store == "keys" && member != cluster.Leader ? 3 : 2;
                Assert.InRange(meter.Bytes() / (copies * atOnce * Megabyte), 0.9, 1.05);
            }
            Assert.Equal(leaders, cluster.World.LeadersOf(StoreName.Keys));
        });

    [Theory]
    [InlineData("runs", 10)]
    [InlineData("has stopped", 10)]
    [InlineData("has lost power", 10)]
    [InlineData("runs", 1)]
    [InlineData("has stopped", 1)]
    [InlineData("has lost power", 1)]
    public void Two_members_write_long_values_to_one_key(string fate, int mbit) => Run("registers", async cluster =>
    {
        await cluster.SlowDownAsync(mbit, roundTrip: 150);
        var third = cluster.Follower;
        var writers = cluster.Members.Where(member => member != third)
            .Select(static member => member.Process!.Find(StoreName.Registers)!).ToList();
        if (fate == "has stopped")
        {
            await third.TerminateAsync();
        }
        else if (fate == "has lost power")
        {
            third.Stop();
        }
        for (byte turn = 1; turn <= 9; turn++)
        {
            var value = Enumerable.Repeat(turn, Megabyte).ToArray();
            var writes = writers.Where((_, place) => turn % 3 != place) // One, the other, and both at once.
                .Select(writer => PlainWrites.WriteAsync(writer, $"key{turn / 5}", value));
            Assert.DoesNotContain(false, await Task.WhenAll(writes));
        }
    });

    [Fact]
    public void An_upload_that_outlasts_every_deadline_succeeds() => Run("objects", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 1, roundTrip: 150);
        var meter = cluster.Measure();
        Assert.True(await cluster.WriteAsync(cluster.Leader, 4 * Megabyte, chunkBytes: 2 * Megabyte));
        Assert.InRange(meter.Bytes() / (2 * 4 * Megabyte), 0.9, 1.05);
    });

    [Theory]
    [InlineData("keys", 20, 40)]
    [InlineData("keys", 10, 150)]
    [InlineData("registers", 20, 40)]
    [InlineData("registers", 10, 150)]
    [InlineData("objects", 20, 40)]
    [InlineData("objects", 10, 150)]
    public void A_refill_moves_the_data_once_at_the_rate_of_the_line(string store, int mbit, int roundTrip) =>
        Run(store, async cluster =>
        {
            const int Values = 220, ValueBytes = 100_000;
            for (var left = Values; left > 0; left--)
            {
                Assert.True(await cluster.WriteAsync(cluster.Leader, ValueBytes));
            }
            await cluster.SlowDownAsync(mbit, roundTrip);
            var (writer, wiped) = (cluster.Leader, cluster.Follower);
            wiped.Stop();
            wiped.Wipe();
            var (meter, longest) = (cluster.Measure(), 0.0);
            cluster.Tools.Start(wiped);
            while (!wiped.IsReady && meter.Seconds() < 60)
            {
                var began = meter.Seconds();
                Assert.True(await cluster.WriteAsync(writer, 100));
                longest = Math.Max(longest, meter.Seconds() - began);
                await cluster.World.Routines.DelayAsync(300);
            }
            var line = Values * ValueBytes / (mbit * 125_000.0);
            output.WriteLine($"line {line:f1} s, refill {meter.Seconds():f1} s, longest write {longest:f2} s, "
                + $"bytes {meter.Bytes() / (Values * ValueBytes):f2}");
            // At worst, a write waits for a change of members, for phase 1 and for its own phase 2.
            Assert.True(store != "keys" || longest < (3 * roundTrip / 1000.0) + 0.03, $"{longest}");
            // The admission, two changes of members and the last checks do not depend on the amount of data.
            Assert.InRange(meter.Seconds(), 0, (line * 1.1) + 2 + (roundTrip * 0.04));
            Assert.InRange(meter.Bytes() / (Values * ValueBytes), 0.9, 1.1);
        });

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_repair_does_not_outbid_the_writes_of_other_members(ulong seed) => Run("registers", async cluster =>
    {
        const double RoundTrip = 0.15;
        for (var left = 60; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(cluster.Leader, 100_000));
        }
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
        var wiped = cluster.Follower;
        // Their keys lie between those of the long values.
        var writers = cluster.Members.Where(member => member != wiped).Select(static member => member.Process!)
            .SelectMany(static (process, number) => Enumerable.Range(1, 5)
                .Select(tens => (Store: process.Find(StoreName.Registers)!, Key: $"key{tens}{number}-short")))
            .ToList();
        await Task.WhenAll(writers.Select(static writer => PlainWrites.WriteAsync(writer.Store, writer.Key, [1])));
        wiped.Stop();
        wiped.Wipe();
        cluster.Tools.Start(wiped);
        var longest = await Task.WhenAll(writers.Select(async writer =>
        {
            var most = 0.0;
            for (var all = cluster.Measure(); !wiped.IsReady && all.Seconds() < 60;)
            {
                var meter = cluster.Measure();
                Assert.True(await PlainWrites.WriteAsync(writer.Store, writer.Key, [2]));
                most = Math.Max(most, meter.Seconds());
                await cluster.World.Routines.DelayAsync(700);
            }
            return most;
        }));
        output.WriteLine($"longest write {longest.Max():f2} s");
        Assert.True(wiped.IsReady);
        Assert.InRange(longest.Max(), RoundTrip, 7 * RoundTrip);
    }, seed);

    /// <summary>At worst, a write loses its round with the configuration, and then needs both phases.</summary>
    [Theory]
    [InlineData(43)]
    [InlineData(70)]
    [InlineData(100)]
    [InlineData(130)]
    public void A_refill_delays_a_busy_register_by_two_round_trips(int pause) => Run("registers", async cluster =>
    {
        for (var left = 60; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(cluster.Leader, 20_000));
        }
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
        var (store, wiped) = (cluster.Leader.Process!.Find(StoreName.Registers)!, cluster.Follower);
        wiped.Stop();
        wiped.Wipe();
        cluster.Tools.Start(wiped);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async writer =>
        {
            await cluster.World.Routines.DelayAsync(1 + (writer * 37));
            for (var all = cluster.Measure(); !wiped.IsReady; await cluster.World.Routines.DelayAsync(pause))
            {
                var meter = cluster.Measure();
                Assert.True(await PlainWrites.WriteAsync(store, $"short{writer}", [1]));
                Assert.InRange(meter.Seconds(), 0, 0.48);
                Assert.InRange(all.Seconds(), 0, 20);
            }
        }));
    });

    [Fact]
    public void A_returning_member_catches_up_at_the_rate_of_the_line() => Run("registers", async cluster =>
    {
        const int Values = 200, ValueBytes = 100_000;
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Stop();
        for (var left = Values; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(leader, ValueBytes));
        }
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 150);
        var meter = cluster.Measure();
        cluster.Tools.Start(away);
        Assert.True(await cluster.World.Routines.UntilAsync(TimeSpan.FromMinutes(1), () => away.IsReady));
        output.WriteLine($"{meter.Seconds():f1} s, bytes {meter.Bytes() / (Values * ValueBytes):f2}");
        Assert.InRange(meter.Seconds(), 0, Values * ValueBytes / 1_250_000.0 * 1.15);
    });

    [Fact]
    public void A_follower_behind_a_slow_line_fetches_no_decree_that_is_on_its_way() => Run("keys", async cluster =>
    {
        var far = cluster.Follower;
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 40, only: far);
        var meter = cluster.Measure();
        for (var left = 10; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(cluster.Leader, Megabyte));
        }
        Assert.InRange(meter.Seconds(), 0, 1);
        // A write that waited from now on would move the leader, and the new one would send the rest again.
        await cluster.World.Routines.DelayAsync(6000);
        Assert.True(await cluster.WriteAsync(far, 100));
        Assert.InRange(meter.Bytes() / (2 * 10 * Megabyte), 0.9, 1.05);
    });

    [Fact]
    public void A_leader_that_falls_silent_on_full_lines_is_replaced() => Run("keys", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 10, roundTrip: 40);
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        var writes = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => cluster.WriteAsync(leader, Megabyte)));
        await cluster.World.Routines.DelayAsync(5000);
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            link.IsCut = from == leader.Index || to == leader.Index;
        }
        var meter = cluster.Measure();
        Assert.True(await cluster.WriteAsync(follower, 100));
        Assert.InRange(meter.Seconds(), 1, 4);
        Assert.Contains(false, await writes);
        Assert.InRange(meter.Seconds(), 0, 4);
    });

    [Fact]
    public void A_far_member_renews_a_lease_although_the_leader_needs_its_confirmation() => Run("keys", async cluster =>
    {
        var (leader, far) = (cluster.Leader, cluster.Follower);
        await cluster.SlowDownAsync(mbit: 2, roundTrip: 300, only: far);
        cluster.Members.Single(member => member != leader && member != far).Stop();
        var (lease, keys) = (new TimedThing.Lease(1, TimeSpan.FromSeconds(10)), far.Process!.Find(StoreName.Keys)!);
        Assert.True(await lease.CreateAsync(keys));
        var meter = cluster.Measure();
        Assert.True(await lease.RenewAsync(keys));
        Assert.InRange(meter.Seconds(), 0.6, 0.7);
    });

    [Theory]
    [InlineData(2, 150, 1UL)]
    [InlineData(10, 300, 1UL)]
    [InlineData(10, 300, 2UL)]
    public void A_returning_follower_fetches_each_decree_once(
        int mbit, int roundTrip, ulong seed) => Run("keys", async cluster =>
    {
        var (leader, far) = (cluster.Leader, cluster.Follower);
        await cluster.SlowDownAsync(mbit, roundTrip, only: far);
        far.Stop();
        for (var left = 10; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(leader, Megabyte));
        }
        var meter = cluster.Measure();
        cluster.Tools.Start(far);
        while (!far.IsReady && meter.Seconds() < 120)
        {
            Assert.True(await cluster.WriteAsync(leader, 100));
            await cluster.World.Routines.DelayAsync(1000);
        }
        output.WriteLine($"{meter.Seconds():f1} s, bytes {meter.Bytes() / (10 * Megabyte):f2}");
        Assert.InRange(meter.Seconds(), 0, (80.0 / mbit * 1.1) + 6);
        Assert.InRange(meter.Bytes() / (10 * Megabyte), 0.8, 1.05);
    }, seed);

    [Fact]
    public void A_near_follower_replaces_a_dead_leader() => Run("keys", async cluster =>
    {
        var far = cluster.Follower;
        await cluster.SlowDownAsync(mbit: 2, roundTrip: 150, only: far);
        for (var left = 4; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(far, 100));
            var dead = cluster.Leader;
            dead.Stop();
            await cluster.World.Routines.DelayAsync(1000);
            cluster.Tools.Start(dead);
            await cluster.World.Routines.DelayAsync(5000);
            Assert.NotEqual(far, cluster.Leader);
        }
    });

    /// <summary>The Prepare takes the control lane, so it can overtake the end of the old configuration.</summary>
    [Fact]
    public void The_leader_stays_when_its_followers_learn_of_a_change_of_members_late() => Run("keys", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 100, roundTrip: 10);
        var (leader, network) = (cluster.Leader, cluster.World.Network);
        var lines = network.All().Where(link => link.From == leader.Index).ToList();
        var (members, first) = (leader.Process!.Keys.Node.Membership, leader.Process.Keys.Node.Membership.List);
        var wiped = cluster.Follower;
        wiped.Stop();
        wiped.Wipe();
        cluster.Tools.Start(wiped);
        network.OnSent = (from, _, lane, frame) => PacketText.ForEach(frame, (kind, _) =>
        {
            foreach (var (_, _, link) in lines.Where(_ => from == leader.Index && kind == MessageKind.Chosen))
            {
                (link.IsCut, link.OnlyLane, link.Keeps) = (true, lane, true);
            }
        });
        while (members.List == first)
        {
            await cluster.World.Routines.DelayAsync(1);
        }
        network.OnSent = null;
        var meter = cluster.Measure();
        var write = cluster.WriteAsync(leader, 100);
        await cluster.World.Routines.DelayAsync(15);
        network.HealAll();

        Assert.True(await write);
        Assert.InRange(meter.Seconds(), 0, 0.1);
        Assert.Equal(leader.Process.Record.Node, leader.Process.Keys.Node.Status.Leader);
    });

    [Fact]
    public void A_lease_is_renewed_while_the_writes_of_a_new_leader_wait() => Run("keys", async cluster =>
    {
        await cluster.SlowDownAsync(mbit: 2, roundTrip: 40);
        var (lease, next) = (new TimedThing.Lease(1, TimeSpan.FromSeconds(10)), cluster.Follower);
        var keys = next.Process!.Find(StoreName.Keys)!;
        Assert.True(await lease.CreateAsync(keys));
        cluster.Leader.Process!.Keys.Node.TransferLeadership(next.Process.Record.Node);
        await cluster.World.Routines.DelayAsync(1500);
        Assert.Equal(next, cluster.Leader);

        var writes = Task.WhenAll(Enumerable.Range(0, 6).Select(_ => cluster.WriteAsync(next, Megabyte)));
        while (!writes.IsCompleted)
        {
            await cluster.World.Routines.DelayAsync(3000);
            Assert.True(await lease.RenewAsync(keys));
        }
        Assert.Equal(1UL, (await lease.CountAsync(keys))?.Value);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public void A_damaged_value_crosses_a_slow_line_once(int mbit) => Run("keys", async cluster =>
    {
        for (var left = 3; left > 0; left--)
        {
            Assert.True(await cluster.WriteAsync(cluster.Leader, Megabyte));
        }
        await cluster.SlowDownAsync(mbit, roundTrip: 150);
        var (medium, keys) = (cluster.Follower.Disk[StoreName.Keys], cluster.Follower.Process!.Keys.Node);
        medium.Rot(medium.Names.First(static name => name.StartsWith("values-0", StringComparison.Ordinal)), 1000, 1);
        var meter = cluster.Measure();

        Assert.Null(await ReadAsync());
        while (await ReadAsync() is null && meter.Seconds() < 60)
        {
            await cluster.World.Routines.DelayAsync(250);
        }

        output.WriteLine($"repair {meter.Seconds():f1} s, bytes {meter.Bytes() / Megabyte:f2}");
        Assert.InRange(meter.Seconds(), 0, (8.0 / mbit) + 3);
        Assert.InRange(meter.Bytes() / Megabyte, 0.9, 1.35); // Both peers send the first piece.

        Task<Answer?> ReadAsync() => StoreCalls.QueryAsync(keys, static state =>
        {
            var found = default(FirstByte);
            ((OrderedStore)state).Range(new RangeQuery { Key = "key0"u8.ToArray() }, ref found);
            return new Answer(found.Value);
        });
    });

    private struct FirstByte : IKeyValueSink
    {
        public byte Value { get; private set; }

        public void Take(in KeyValueView keyValue) => Value = keyValue.Value[0];
    }
}
