using Synod.Paxos;

namespace Synod.Registers.Tests.Cluster;

public sealed class SilentPreferredNodeTests
{
    [Fact]
    public void A_forwarded_change_waits_for_a_frozen_node_only_once()
    {
        var cluster = new TestCluster();
        cluster.Network.Measured = static (_, _) => new LinkDelay { RoundTrip = TimeSpan.FromMilliseconds(1) };
        List<string> keys = [.. Enumerable.Range(0, 8).Select(static i => $"key{i}")];
        for (var node = 1; node <= 3; node++)
        {
            keys.ForEach(key => cluster.Change(node, key, "set a"));
        }
        cluster.Pass(milliseconds: 5);
        cluster.Network.Isolate(new NodeId(3), silently: true);
        var began = cluster.Now;

        var changes = keys.ConvertAll(key => cluster.Begin(1, key, "append b"));
        cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));

        var patience = new RegisterOptions().ForwardPatience;
        Assert.InRange(cluster.Now - began, patience, patience * 1.5);
    }

    [Fact]
    public void A_refused_round_does_not_wait_for_a_node_that_is_known_to_be_frozen()
    {
        var options = new RegisterOptions { RefusalPatience = TimeSpan.FromSeconds(1) };
        var cluster = new TestCluster(3, options);
        List<string> keys = [.. Enumerable.Range(0, 16).Select(static i => $"key{i}")];
        for (var node = 1; node <= 3; node++)
        {
            keys.ForEach(key => cluster.Change(node, key, "set a"));
        }
        cluster.Pass(milliseconds: 5);
        cluster.Network.Isolate(new NodeId(3), silently: true);
        var forwarded = keys.Select((key, i) => cluster.Begin(1 + (i % 2), key, "append b")).ToList();
        cluster.Run(() => forwarded.TrueForAll(static change => change.HasEnded));
        var began = cluster.Now;
        var refusals = cluster[1].Counters.Refusals + cluster[2].Counters.Refusals;

        // Each node promises its own ballot before it hears of the other one.
        var passes = cluster.Network.Passes;
        cluster.Network.Passes = static (_, _, _) => false;
        TestChange[] rivals = [cluster.Begin(1, "new", "set x"), cluster.Begin(2, "new", "set y")];
        cluster.Pass(milliseconds: 5);
        cluster.Network.Passes = passes;
        cluster.Run(() => Array.TrueForAll(rivals, static change => change.HasEnded));

        Assert.True(cluster[1].Counters.Refusals + cluster[2].Counters.Refusals > refusals);
        Assert.InRange(cluster.Now - began, TimeSpan.Zero, options.RefusalPatience / 2);
    }
}
