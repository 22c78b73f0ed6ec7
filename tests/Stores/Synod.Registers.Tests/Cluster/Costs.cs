using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Fills clusters, and counts what their nodes send.</summary>
internal static class Costs
{
    public static TestCluster Filled(this TestCluster cluster, int keys, string change = "set a")
    {
        for (var i = 0; i < keys; i++)
        {
            cluster.Begin(1, $"key:{i:d8}", change);
        }
        cluster.Run(() => cluster[1].RequestsInProgress == 0);
        cluster.Pass(20);
        return cluster;
    }

    public static long BytesOf(this TestCluster cluster, Action action)
    {
        var bytes = 0L;
        cluster.Network.Passes = (_, _, packet) =>
        {
            bytes += packet.Length;
            return true;
        };
        action();
        Assert.Empty(cluster.Network.Refusals);
        return bytes;
    }

    /// <summary>A node gets no packet during the action, but its links stay up.</summary>
    public static void Without(this TestCluster cluster, int node, Action action)
    {
        cluster.Network.Passes = (_, to, _) => to.Number != node;
        action();
        cluster.Pass(5);
        cluster.Network.Passes = static (_, _, _) => true;
    }

    public static MessageKind FirstKindOf(ReadOnlyMemory<byte> packet) =>
        (MessageKind)packet.Span[RegisterPacketHeader.Length];
}
