using Synod.Contracts;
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
}
