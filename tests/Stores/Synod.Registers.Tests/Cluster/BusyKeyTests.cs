using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

public sealed class BusyKeyTests
{
    private const int Keys = 200;

    /// <summary>A first change cannot be forwarded, so it needs both phases.</summary>
    [Fact]
    public void A_node_that_keeps_changing_a_key_does_not_outbid_the_first_change_of_another()
    {
        var cluster = new TestCluster(5);
        var random = new Random(1);
        cluster.Network.Delay = () => random.Next(3);
        foreach (var key in Enumerable.Range(0, Keys).Select(static i => $"key{i}"))
        {
            cluster.Change(1, key, "set a");
            var busy = cluster.Begin(1, key, "set b");
            cluster.Pass(random.Next(6));
            var first = cluster.Begin(2, key, "set c");
            var began = cluster.Now;
            cluster.Run(() =>
            {
                if (busy.HasEnded)
                {
                    busy = cluster.Begin(1, key, "set b");
                }
                return first.HasEnded;
            });
            Assert.Null(first.Failure);
            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(30));
        }
    }

    [Fact]
    public void A_change_waits_only_briefly_for_a_node_that_freezes_between_its_phases()
    {
        var cluster = new TestCluster(5);
        cluster.Change(1, "key", "set a");
        cluster.Begin(2, "key", "set b");
        cluster.Network.Passes = static (_, to, _) => to != new NodeId(2);
        cluster.Pass(milliseconds: 5);
        cluster.Network.Isolate(new NodeId(2), silently: true);
        var began = cluster.Now;

        cluster.Change(3, "key", "set c");

        var patience = new RegisterOptions().RefusalPatience;
        Assert.InRange(cluster.Now - began, patience / 2, patience * 1.5);
    }
}
