using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting.Certificates;
using Synod.Hosting.Http;
using Synod.Hosting.Load;
using Synod.Hosting.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Transport;
using Synod.Transport.Handshakes;
using Synod.Transport.Memory;
using Synod.Transport.Tls;

namespace Synod.Hosting.Machines;

/// <summary>The real ways to other nodes: TCP, ZeroMQ, or links within this process.</summary>
/// <param name="settings">The settings as they were given.</param>
/// <param name="loggers">Where the links log.</param>
internal sealed class LocalNetwork(NodeSettings settings, ILoggerFactory loggers) : INetwork
{
    private volatile MemberList? _listOfStranger;

    public required TlsEndpoint? Tls { get; init; }

    public required PlainLinks PlainLinks { get; init; }

    public required TrustExchange Trust { get; init; }

    public required NodeLoad Load { get; init; }

    /// <summary>Connects the node with others in the same process; null for connections over the network.</summary>
    public required MemoryNetwork? InMemory { get; init; }

    public required IZeroMqTransport? ZeroMq { get; init; }

    public required IReadOnlyList<NodeUrl> ClientUrls { get; init; }

    public required IReadOnlyList<NodeUrl> MetricsUrls { get; init; }

    public bool HasInquiries => InMemory is null;

    public MemberList? ListOfStranger => _listOfStranger;

    public void CheckPorts()
    {
        ListenProbe.Check("clients", ClientUrls);
        ListenProbe.Check("peers", InMemory is null ? [settings.ListenPeerUrl] : []);
        ListenProbe.Check("metrics", MetricsUrls);
    }

    public IMemberLinks OpenLinks(LinkSettings links) => new PeerLinks(
        settings,
        links with
        {
            AnswerInquiry = asked => Trust.Answer(links.Record, asked) ?? LoadExchange.Answer(Load, links.Record, asked)
                ?? links.AnswerInquiry(asked),
        },
        settings.Discovery is null ? loggers : new AdaptedLoggers(loggers) { LevelOf = LevelWithDiscovery })
    {
        Tls = Tls,
        PlainLinks = PlainLinks,
        HearStranger = inquiry => _listOfStranger = ClusterReport.Read(inquiry)?.List ?? _listOfStranger,
        InMemory = InMemory,
        ZeroMq = ZeroMq,
    };

    public async Task<byte[]> AskAsync(ClusterMember peer, byte[] question, CancellationToken cancellation)
    {
        try
        {
            var url = HasInquiries ? PeerLinks.ToCall(settings, peer.PeerUrl) : throw new IOException("it has no port");
            if (PeerLinks.ObstacleTo(url, settings, PlainLinks, ZeroMq) is { } obstacle)
            {
                throw new IOException(obstacle);
            }
            return await (url.IsZeroMq
                ? ZeroMq!.AskAsync(settings, peer.Name, url, question, cancellation)
                : TcpInquiry.AskAsync(PeerLinks.TcpAddressOf(url), question, Tls, PlainLinks, cancellation))
                .ConfigureAwait(false);
        }
        catch (IOException e) when (
            e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            throw new PortClosedException(e.Message, e);
        }
        catch (Exception e) when (e is PeerLinksException or NodeStartException)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>These are the links of a cluster without other members.</summary>
    public IPeerLinks Listen(DataIdentity identity, Func<byte[], byte[]> answer)
    {
        var (url, self) = (settings.ListenPeerUrl, new NodeId(1));
        ListenProbe.Check("peers", url);
        return new TcpPeers(
            new TcpPeersOptions
            {
                Self = self,
                ClusterId = 0,
                Incarnation = 0,
                Identity = identity,
                Members = new Dictionary<NodeId, PeerAddress> { [self] = PeerLinks.TcpAddressOf(url) },
                Listen = [PeerLinks.EndPointOf(url)],
                ListensWithTls = true,
                Tls = Tls,
                AnswerInquiry = answer,
            },
            static () => { }, NullLoggerFactory.Instance);
    }

    public ICollection<string>? NamesWithKeys() =>
        settings.PeerKeysDirectory is { } keys ? ZeroMq?.NamesWithKeys(keys) : null;

    /// <summary>Nothing is sent.</summary>
    public async Task<string?> OwnHostTowardsAsync(string address, CancellationToken cancellation)
    {
        try
        {
            var url = new Uri(address);
            var to = (await Dns.GetHostAddressesAsync(url.IdnHost, cancellation).ConfigureAwait(false))
                .OrderBy(static each => each.AddressFamily).First();
            using var socket = new Socket(to.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(to, url.Port, cancellation).ConfigureAwait(false);
            return ((IPEndPoint)socket.LocalEndPoint!).Address.ToString();
        }
        catch (SocketException)
        {
            return null; // The caller tries the next address, and reports if none is left.
        }
    }

    public bool IsOwnHost(string host) => IPAddress.TryParse(host, out var address)
        && NetworkInterface.GetAllNetworkInterfaces().SelectMany(static each => each.GetIPProperties().UnicastAddresses)
            .Any(own => own.Address.Equals(address));

    /// <summary>
    /// Instances that come and go refuse each other until both have the newest member list, and a new one is listed
    /// before it listens. With fixed members that is an error of the settings.
    /// </summary>
    private static LogLevel LevelWithDiscovery(EventId line, LogLevel level) => line.Name switch
    {
        "DialFailed" => LogLevel.Information,
        { } name when name.StartsWith("Refused", StringComparison.Ordinal) => LogLevel.Debug,
        _ => level,
    };
}
