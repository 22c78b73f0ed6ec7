using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Hosting.Limits;
using Synod.Transport;
using Synod.Transport.Memory;
using Synod.Transport.ZeroMq;

namespace Synod.Hosting.Cluster;

/// <summary>Opens the links to the other members over TCP or ZeroMQ, as the node's peer URL says.</summary>
internal static class PeerTransport
{
    /// <summary>The options of the links.</summary>
    /// <exception cref="NodeStartException">The keys are missing or unreadable.</exception>
    public static PeerLinkOptions Choose(NodeHostOptions host, NodeOptions node, MemoryBudget memory) => memory.Limit(
        host.PeersInMemory is { } network ? InMemory(network, node)
            : host.ListenPeerUrl.IsZeroMq ? OverZeroMq(host, node) : OverTcp(host, node),
        host.RequestBytesMax);

    /// <summary>Creates the links. They open no connection yet.</summary>
    /// <exception cref="ZeroMqException">ZeroMQ is not installed.</exception>
    public static IPeerLinks Open(PeerLinkOptions options, Action wake, ILoggerFactory loggers) =>
        options switch
        {
            MemoryPeersOptions memory => memory.Network.Open(memory, wake),
            ZeroMqPeersOptions zeroMq => new ZeroMqPeers(zeroMq, wake, loggers),
            _ => new TcpPeers((TcpPeersOptions)options, wake, loggers),
        };

    private static MemoryPeersOptions InMemory(MemoryNetwork network, NodeOptions node) => new()
    {
        Self = node.Self,
        ClusterId = node.ClusterId,
        Incarnation = 1,
        Identity = node.Identity,
        Network = network,
    };

    private static TcpPeersOptions OverTcp(NodeHostOptions host, NodeOptions node) => new()
    {
        Self = node.Self,
        ClusterId = node.ClusterId,
        Incarnation = 1,
        Identity = node.Identity,
        Members = node.Members.Zip(host.InitialCluster).ToDictionary(
            pair => pair.First.Id, pair => PeerAddressOf(pair.Second.PeerUrl)),
        Listen = [new IPEndPoint(AddressOf(host.ListenPeerUrl), host.ListenPeerUrl.Port)],
        ListensWithTls = host.ListenPeerUrl.IsTls,
    };

    private static ZeroMqPeersOptions OverZeroMq(NodeHostOptions host, NodeOptions node) => new()
    {
        Self = node.Self,
        ClusterId = node.ClusterId,
        Incarnation = 1,
        Identity = node.Identity,
        Members = node.Members.Zip(host.InitialCluster).ToDictionary(
            pair => pair.First.Id, pair => EndpointOf(pair.Second.PeerUrl)),
        Listen = [EndpointOf(host.ListenPeerUrl)],
        Keys = host.PeerKeysDirectory is { } directory
            ? PeerKeyDirectory.Read(directory, host.Name, node.Members)
            : null,
    };

    private static PeerAddress PeerAddressOf(NodeUrl url) => new(url.Host, url.Port) { IsTls = url.IsTls };

    private static IPAddress AddressOf(NodeUrl url) =>
        url.Host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(url.Host);

    /// <summary>The address as ZeroMQ writes it.</summary>
    private static string EndpointOf(NodeUrl url) => url.ToString()["zmq+".Length..].Replace(
        "//localhost:", "//127.0.0.1:", StringComparison.Ordinal);
}
