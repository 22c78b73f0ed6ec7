using System.Net;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Transport.Tests.World;

/// <summary>What the common tests need to know about TCP.</summary>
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
            Listen = [new IPEndPoint(IPAddress.Loopback, listen)],
        };

    public static SortedDictionary<NodeId, PeerAddress> Members(IEnumerable<KeyValuePair<uint, int>> ports) =>
        new(ports.ToDictionary(member => new NodeId(member.Key), member => new PeerAddress("127.0.0.1", member.Value)));

    public static int PortOf(PeerLinks links) => links.ListensOn[0].Port;

    /// <summary>Limits the bytes that are received at once.</summary>
    public static PeerLinksOptions WithBuffers(PeerLinksOptions options, int bytes) =>
        options with { ReceiveBufferBytes = bytes };
}
