using Synod.Paxos.Drivers;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>A member whose store lacks its earlier writes would break its promises, so it stops.</summary>
public sealed class OutdatedStoreTests
{
    [Theory]
    [Checklist("12")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_is_formatted_again_stops_at_each_start_although_its_peers_restart(bool isRegister)
    {
        var cluster = new DriverCluster(isRegister: isRegister, snapshotAfterBytes: 1);
        var wiped = cluster.Members[0];
        var self = wiped.Driver!.Self;
        Array.ForEach(cluster.Members, member => cluster.Append(member, "a"));
        wiped.Store.Records.Clear();
        Driver.Format(wiped.Store, "test", self, Configuration.OfMajority(3));

        for (var start = 0; start < 20; start++)
        {
            Array.ForEach(cluster.Members, member => cluster.Start(member));
            AssertStops(cluster);
        }
        wiped.Driver = null;
        Assert.Equal("aaa", cluster.Read(cluster.Members[1]));
    }

    [Theory]
    [Checklist("14")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_stops_with_an_old_copy_of_its_store_and_returns_with_the_right_one(bool isRegister)
    {
        var cluster = new DriverCluster(isRegister: isRegister);
        var member = cluster.Members[0];
        cluster.Append(member, "a");
        byte[][] old = [.. member.Store.Records];
        cluster.Append(member, "b");
        cluster.Append(member, "c");
        byte[][] right = [.. member.Store.Records];

        member.Store.Replace(old);
        cluster.Start(member);
        AssertStops(cluster);

        member.Store.Replace(right);
        cluster.Start(member);
        Assert.Equal("abc", cluster.Read(member));
    }

    [Fact]
    [Checklist("1")]
    public void A_driver_stops_when_another_one_has_started_on_its_store()
    {
        var cluster = new DriverCluster();
        var leader = cluster.Leader;
        var first = leader.Driver!;
        cluster.Start(leader);
        var writes = leader.Store.Writes;

        var stop = Assert.Throws<InvalidOperationException>(() => first.Turn(cluster.Clock));
        Assert.Contains("Another driver", stop.Message, StringComparison.Ordinal);
        Assert.Equal(writes, leader.Store.Writes);
    }

    /// <summary>The first member must stop before it votes.</summary>
    private static void AssertStops(DriverCluster cluster)
    {
        var writes = cluster.Members[0].Store.Writes;
        var stop = Assert.Throws<InvalidOperationException>(() => cluster.Read(cluster.Members[1]));
        Assert.Contains("must stay down", stop.Message, StringComparison.Ordinal);
        Assert.Equal(writes, cluster.Members[0].Store.Writes);
    }
}
