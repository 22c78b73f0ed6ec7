using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

/// <summary>The links report delays, so a repetition does not go to all peers at once.</summary>
public sealed class SlowPeerTests
{
    [Theory]
    [InlineData(0, 240)]
    [InlineData(660, 860)]
    public void A_read_ends_when_the_slower_peer_of_its_quorum_has_answered(int nearQueue, int farQueue)
    {
        const int RoundTrip = 40;
        var cluster = new TestCluster(5);
        cluster.Change(1, "key", "set a");
        cluster.Pass(100);
        Array.ForEach([4, 5], cluster.Kill);
        var delay = 0;
        cluster.Network.Passes = (from, to, _) => (delay = (RoundTrip + QueueOf(from, to)) / 2) > 0;
        cluster.Network.Delay = () => delay;
        cluster.Network.Measured = (node, peer) => new LinkDelay(
            TimeSpan.FromMilliseconds(RoundTrip), TimeSpan.FromMilliseconds(QueueOf(node, peer)), default);
        var began = cluster.Now;

        Assert.Equal("a", cluster.Read(1, "key"));

        Assert.InRange((cluster.Now - began).TotalMilliseconds, RoundTrip + farQueue, RoundTrip + farQueue + 20);

        int QueueOf(NodeId one, NodeId other) => one.Number == 3 || other.Number == 3 ? farQueue : nearQueue;
    }

    /// <summary>All stores share the link, so its late bytes do not show that the registers of the peer run.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_catch_up_passes_over_a_silent_peer_whose_link_is_busy(uint silent)
    {
        var cluster = new TestCluster(options: new RegisterOptions { CatchUpEvery = TimeSpan.FromSeconds(30) });
        cluster.Pass(100);
        cluster.Kill(3);
        cluster.Change(1, "key", "set a");
        var late = TimeSpan.FromMilliseconds(50);
        cluster.Network.Measured = (_, _) => new LinkDelay(default, late, late);
        cluster.Network.Passes = (from, _, _) => from.Number != silent;

        cluster.Restart(3);

        cluster.Run(() => cluster[3].Counters.CatchUps > 0, stepsMax: 20_000);
        Assert.Equal(1, cluster[3].Counters.CaughtUp);
    }
}
