using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A member can go back to the last release until a client has changed a part of a long value.</summary>
public sealed class DowngradeTests
{
    /// <summary>The maintenance of S3 writes each bucket again, and a read of several keys can lock them.</summary>
    [Theory]
    [InlineData("big 2000", false)]
    [InlineData("get", false)]
    [InlineData("add a", true)]
    public void Only_another_payload_raises_the_data_format(string change, bool raises)
    {
        var cluster = new TestCluster();
        cluster.Change(1, "key", "big 2000");
        cluster.Change(1, "another", "big 2000");

        cluster.Change(1, "key", change);
        cluster[1].Submit(new TestChanges(change, "another", "key"));
        cluster.Pass(100);

        Assert.Equal(raises ? [1, 2, 3] : [], cluster.PatchFormats);
    }

    [Fact]
    public void The_journal_has_no_patch_before_the_data_format_allows_it()
    {
        var cluster = new TestCluster();
        cluster.Kill(3);
        cluster.Change(1, "key", "big 2000");
        cluster.Change(1, "key", "add a");

        cluster.Kill(2);
        cluster.Restart(2);

        Assert.Equal(0, cluster[2].Table.ResolvedBytes);
    }

    /// <summary>That release closes its link for two seconds after a message that it does not know.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void An_answer_that_waits_for_the_disk_does_not_reach_a_peer_that_has_gone_back(int downgraded)
    {
        var cluster = new TestCluster().Filled(5, "ttl 100000 a");
        cluster.StalledDisks.Add(1);
        foreach (var peer in (int[])[2, 3])
        {
            cluster.Suspend(peer, 10, isNoticed: true); // It then asks for all ages.
            cluster.Pass(10);
        }
        cluster.Network.Predecessor = new NodeId((uint)downgraded);
        cluster.Network.Isolate(cluster.Network.Predecessor);
        cluster.Network.Rejoin(cluster.Network.Predecessor);
        cluster.Pass(1);
        List<int> answered = [];
        cluster.Network.Passes = (from, to, packet) =>
        {
            if (from.Number == 1 && Costs.FirstKindOf(packet) == MessageKind.Ages)
            {
                answered.Add((int)to.Number);
            }
            return true;
        };

        cluster.StalledDisks.Clear();
        cluster.Pass(10);

        Assert.NotEqual(downgraded, Assert.Single(answered));
    }
}
