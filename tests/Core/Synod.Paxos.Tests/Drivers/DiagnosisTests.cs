using Synod.Paxos.Drivers;
using Log = Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>An outcome or a report names the cause of a failure.</summary>
public sealed class DiagnosisTests
{
    private static readonly string Longest = new('x', Driver.ValueBytesMax);

    [Fact]
    public void A_query_that_throws_ends_only_its_own_request()
    {
        var cluster = new DriverCluster();
        var leader = cluster.Leader;
        var log = (ReplicatedLog)leader.Driver!;
        var outcome = cluster.Await(ended => log.Read(static () => throw new KeyNotFoundException("no fruit"), ended));
        Assert.Equal("NotDone: The query has thrown KeyNotFoundException: no fruit", outcome.ToString());
        Assert.Equal("Done: 1", cluster.Append(leader, "a").ToString());
    }

    [Fact]
    public void A_change_that_throws_ends_only_its_own_request()
    {
        var cluster = new DriverCluster(isRegister: true);
        var register = (ReplicatedRegister)cluster.Members[0].Driver!;
        var outcome = cluster.Await(ended => register.Change(static _ => throw new FormatException("empty"), ended));
        Assert.Equal("NotDone: The change has thrown FormatException: empty", outcome.ToString());
        Assert.Equal("Done: a", cluster.Append(cluster.Members[0], "a").ToString());
    }

    [Fact]
    public void A_member_that_was_formatted_for_another_cluster_says_so_in_its_outcomes_and_in_one_report()
    {
        var cluster = new DriverCluster();
        var member = cluster.Members[2];
        member.Store.Records.Clear();
        Driver.Format(member.Store, "another", new NodeId(3), Configuration.OfMajority(3));
        cluster.Start(member);

        Assert.Contains("formatted with another name", cluster.Append(member, "a").Reason);
        Assert.Equal(cluster.Members.Length, cluster.Reports.Count(static line => line.Contains("another name")));
    }

    [Fact]
    public void A_transport_that_loses_long_frames_is_suspected_although_a_member_is_down()
    {
        var cluster = new DriverCluster();
        var leader = cluster.Leader;
        cluster.Append(leader, "a");
        cluster.Follower.Driver = null;
        cluster.Loses = static each => PaxosCodec.Encode(each).Length > 1500;
        Assert.Contains("the transport loses frames", cluster.Append(leader, Longest).Reason);
    }

    [Theory]
    [InlineData(1, "downloads a snapshot, and has 61440 of")]
    [InlineData(1 << 20, "is catching up")]
    public void A_member_that_is_behind_says_so(int snapshotAfterBytes, string reason)
    {
        var cluster = new DriverCluster(snapshotAfterBytes: snapshotAfterBytes);
        var (leader, absent) = (cluster.Leader, cluster.Follower);
        absent.Driver = null;
        for (var i = 0; i < 8; i++)
        {
            cluster.Append(leader, Longest);
        }
        cluster.Loses = static each => each.Message is PieceRequest or Log.Learn;
        cluster.Start(absent);
        Assert.Contains(reason, cluster.Await(absent.Read).Reason);
    }

    [Fact]
    public void A_pause_of_the_loop_is_reported()
    {
        var cluster = new DriverCluster();
        cluster.Leader.Driver!.Turn(cluster.Clock + TimeSpan.FromMilliseconds(1500));
        Assert.Single(cluster.Reports, static line => line.StartsWith("1500 ms", StringComparison.Ordinal));
    }
}
