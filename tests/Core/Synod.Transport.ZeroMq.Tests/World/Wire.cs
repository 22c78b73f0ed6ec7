using System.Globalization;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.Tests.World;

/// <summary>What the common tests need to know about ZeroMQ.</summary>
internal static class Wire
{
    public static PeerLinksOptions Options(
        uint self, ulong cluster, DataIdentity identity, SortedDictionary<uint, int> ports, int listen) => new()
        {
            Self = new NodeId(self),
            ClusterId = cluster,
            Incarnation = 40 + self,
            Identity = identity,
            Members = Members(ports),
            Listen = [listen == 0 ? "tcp://127.0.0.1:*" : Endpoint(listen)],
        };

    public static SortedDictionary<NodeId, string> Members(IEnumerable<KeyValuePair<uint, int>> ports) =>
        new(ports.ToDictionary(member => new NodeId(member.Key), member => Endpoint(member.Value)));

    public static int PortOf(PeerLinks links) =>
        int.Parse(links.ListensOn[^1].Split(':')[^1], CultureInfo.InvariantCulture);

    /// <summary>Limits the bytes that are received at once.</summary>
    public static PeerLinksOptions WithBuffers(PeerLinksOptions options, int bytes) =>
        options with { MessageBytesMax = bytes };

    private static string Endpoint(int port) => string.Create(CultureInfo.InvariantCulture, $"tcp://127.0.0.1:{port}");
}
