using Synod.Contracts;
using Synod.Engine.Lifecycle;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A member without its proof gives up leaders and clients only if another can do better.</summary>
[Trait("Category", "Slow")]
public sealed class ReachTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_behind_a_narrow_line_steps_aside(bool areWritesForwarded) => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        var elections = cluster.Elections;
        cluster.Narrow(mbit: 2, leader);

        await cluster.LoadAsync(() => areWritesForwarded ? follower : leader, StoreName.Keys, 100_000, seconds: 14);

        Assert.NotEqual(leader, cluster.Leader);
        Assert.Equal(1, await cluster.LoadAsync(() => follower, StoreName.Keys, 100_000, seconds: 10));
        Assert.Equal(elections + 1, cluster.Elections);
    });

    [Fact]
    public void A_leader_that_gets_no_long_frame_steps_aside() => Run(async cluster =>
    {
        var leader = cluster.Leader;
        var follower = cluster.OtherThan(leader);
        cluster.World.Network.Forge = (_, to, _, frame) => to == leader.Index && frame.Length > 1400 ? null : frame;

        await cluster.LoadAsync(() => follower, StoreName.Keys, 3000, seconds: 7);

        Assert.Equal(1, await cluster.LoadAsync(() => follower, StoreName.Keys, 3000, seconds: 2));
    });

    [Theory]
    [InlineData(2)]
    [InlineData(6)]
    public void An_overload_of_all_lines_elects_seldom_and_fails_no_check(int mbit) => Run(async cluster =>
    {
        var elections = cluster.Elections;
        cluster.Narrow(mbit);

        for (var second = 0; second < 70; second++)
        {
            await cluster.LoadAsync(() => cluster.Members[second % 3], StoreName.Keys, mbit * 30_000, seconds: 1);
            Assert.All(cluster.Members, static member => Assert.True(member.IsReady));
            Assert.All(cluster.Members, static member => Assert.True(RelayOf(member).TakesClients));
        }

        Assert.InRange(cluster.Elections - elections, 0, 2);
    });

    /// <summary>The clients follow the leader, so each leader has full lines, and each follower looks better.</summary>
    [Fact]
    public void A_lasting_overload_causes_three_elections_in_ten_minutes() => Run(async cluster =>
    {
        var elections = cluster.Elections;
        var entry = cluster.Leader;
        cluster.Narrow(mbit: 1);

        for (var second = 0; second < 600; second++)
        {
            entry = cluster.Members.Find(static member => Leads(member, StoreName.Keys)) ?? entry;
            await cluster.LoadAsync(() => entry, StoreName.Keys, 30_000, seconds: 1);
        }

        Assert.Equal(3, cluster.Elections - elections);
    });

    [Fact]
    public void Sentinels_offer_no_member_whose_disk_hangs_until_it_has_recovered() => Run(async cluster =>
    {
        var member = cluster.Members[0];
        member.Conditions.StalledUntil = cluster.World.Scheduler.Now + TimeSpan.FromSeconds(20);

        await cluster.LoadAsync(() => member, StoreName.Registers, 100, seconds: 8);
        Assert.False(cluster.IsOffered(member));
        await cluster.PassAsync(11);
        Assert.Equal(cluster.Members[1..], cluster.Members.FindAll(cluster.IsOffered));

        await cluster.PassAsync(15);
        Assert.True(cluster.IsOffered(member));
        var written = member.Disk.WrittenBytes;
        await cluster.PassAsync(10);
        Assert.Equal(written, member.Disk.WrittenBytes);
    });

    [Theory]
    [InlineData(null, true)]
    [InlineData(null, false)]
    [InlineData(PeerLane.Data, true)]
    internal void Only_the_member_that_is_cut_off_fails_the_check(PeerLane? lane, bool isInbound) => Run(async cluster =>
    {
        var member = cluster.Members[0];
        foreach (var (from, to, link) in cluster.World.Network.All())
        {
            link.IsCut = (isInbound ? to : from) == member.Index;
            link.OnlyLane = lane;
        }

        await cluster.LoadAsync(() => member, StoreName.Registers, 100, seconds: 8);

        Assert.Equal(cluster.Members[1..], cluster.Members.FindAll(static each => RelayOf(each).TakesClients));
    });

    [Theory]
    [InlineData(1000)]
    [InlineData(1800)]
    [InlineData(4000)]
    public void Slow_disks_on_all_members_fail_no_check(int milliseconds) => Run(async cluster =>
    {
        foreach (var disk in cluster.Members.Select(static member => member.Conditions))
        {
            disk.SyncLeast = TimeSpan.FromMilliseconds(milliseconds * 0.7);
            disk.SyncMost = TimeSpan.FromMilliseconds(milliseconds * 1.3);
        }
        for (var second = 0; second < 60; second++)
        {
            await cluster.LoadAsync(() => cluster.Members[0], StoreName.Registers, 100, seconds: 1);
            Assert.All(cluster.Members, static member => Assert.True(RelayOf(member).TakesClients));
        }
    });
}
