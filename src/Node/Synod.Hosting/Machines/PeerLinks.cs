using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Engine;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Transport;
using Synod.Transport.Handshakes;
using Synod.Transport.Memory;
using Synod.Transport.Tls;

namespace Synod.Hosting.Machines;

/// <summary>
/// The links to the current members. Of two members the one with the higher number listens, so its URL selects TCP or
/// ZeroMQ. A node therefore uses both transports while its cluster moves from one to the other.
/// </summary>
internal sealed class PeerLinks(NodeSettings host, LinkSettings links, ILoggerFactory loggers) : IMemberLinks
{
    private const string KeysNeeded = "a link over ZeroMQ needs --peer-keys, or --insecure on a trusted network. "
        + "--cluster-secret protects only peer URLs with http:";

    private const string ZeroMqIsMissing =
        "only synod serve has links over ZeroMQ; use a peer URL with http: or https:";

    private readonly DirectoryRecord _own = links.Record;
    private volatile IPeerLinks[] _transports = [];
    private volatile IPeerLinks?[] _routes = [];
    private volatile IReadOnlyList<InitialMember> _members = [];
    private TcpPeers? _tcp;
    private ZeroMqLinks? _zeroMq;
    private bool _isStarted;
    private int _takes;

    public required TlsEndpoint? Tls { get; init; }

    public required PlainLinks PlainLinks { get; init; }

    public required Action<byte[]> HearStranger { get; init; }

    public required MemoryNetwork? InMemory { get; init; }

    public required IZeroMqTransport? ZeroMq { get; init; }

    public PeerLinkOptions Limits { get; private set; } = null!;

    /// <summary>
    /// How a node calls a member. With discovery it always uses TLS. The list can still have a plain address from the
    /// time of fixed members, and the platform may have given that one to a stranger.
    /// </summary>
    public static NodeUrl ToCall(NodeSettings node, NodeUrl member) =>
        node.Discovery is null || member.SocketFile is not null
            ? member
            : new NodeUrl(member.Host, member.Port) { IsTls = true };

    /// <summary>Whether a link at this address may be without TLS or keys.</summary>
    public static bool MayBePlain(NodeUrl url, PlainLinks plain) =>
        LinkWays.At(url.IsTls, !ExposureRule.IsReachable(url.ToString()), hasCertificates: false, plain).Plain;

    /// <summary>Why a node cannot or must not call this address over ZeroMQ; null if nothing prevents a call.</summary>
    public static string? ObstacleTo(NodeUrl member, NodeSettings node, PlainLinks plain, IZeroMqTransport? zeroMq)
    {
        if (!member.IsZeroMq)
        {
            return null;
        }
        if (zeroMq is null)
        {
            return ZeroMqIsMissing;
        }
        return node.PeerKeysDirectory is null && !MayBePlain(member, plain) ? KeysNeeded : null;
    }

    public static PeerAddress TcpAddressOf(NodeUrl url) => new(url.Host, url.Port) { IsTls = url.IsTls };

    public static IPEndPoint EndPointOf(NodeUrl url) =>
        new(url.Host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(url.Host), url.Port);

    /// <summary>The first call creates the links.</summary>
    public void SetMembers(IReadOnlyList<InitialMember> members)
    {
        Tls?.Members.Set(HostsOf(members));
        _members = members;
        var routes = new IPeerLinks?[members.Max(static member => member.Id.Number) + 1];
        if (InMemory is { } network)
        {
            Array.Fill(routes, _transports is [var open] ? open : Add(network.Open(OptionsFor(network), links.Wake)));
            _routes = routes;
            return;
        }
        var urls = new Dictionary<NodeId, NodeUrl> { [_own.Node] = host.ListenPeerUrl };
        foreach (var member in members)
        {
            if (!NodeUrl.TryParsePeer(member.PeerUrls[0], out var url, out _))
            {
                continue;
            }
            if (member.Id > _own.Node && ObstacleTo(ToCall(host, url), host, PlainLinks, ZeroMq) is { } obstacle)
            {
                loggers.CreateLogger<PeerLinks>().NotCalled(member.Name, url, obstacle);
                continue;
            }
            urls.TryAdd(member.Id, ToCall(host, url));
        }
        var usesZeroMq = urls.Keys.ToLookup(id => urls[id > _own.Node ? id : _own.Node].IsZeroMq);
        if (_tcp is not null || usesZeroMq.Contains(false))
        {
            UseTcp(usesZeroMq[false].Union([_own.Node]).ToDictionary(id => id, id => TcpAddressOf(urls[id])));
        }
        if (_zeroMq is not null || usesZeroMq.Contains(true))
        {
            try
            {
                UseZeroMq(usesZeroMq[true].Union([_own.Node]).ToDictionary(id => id, id => urls[id].ZeroMqEndpoint));
            }
            catch (PeerLinksException e)
            {
                throw new NodeStartException(e.Message, e);
            }
        }
        foreach (var id in urls.Keys)
        {
            routes[id.Number] = usesZeroMq[true].Contains(id) ? _zeroMq!.Peers : _tcp;
        }
        _routes = routes;
    }

    public void Start()
    {
        Array.ForEach(_transports, static transport => transport.Start());
        _isStarted = true;
    }

    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) =>
        RouteTo(to)?.TrySend(to, lane, frame) ?? false;

    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame) => RouteTo(to)?.TrySend(to, lane, frame) ?? false;

    public void Hold() => Array.ForEach(_transports, static transport => transport.Hold());

    public void Flush() => Array.ForEach(_transports, static transport => transport.Flush());

    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        var transports = _transports;
        for (var left = transports.Length; left > 0; left--)
        {
            _takes = (_takes + 1) % transports.Length;
            var transport = transports[_takes];
            while (transport.TryTakeEvent(out e, upTo))
            {
                // A late event of a peer's previous transport would be taken for an event of its new link.
                if (RouteTo(e.From) is not { } route || route == transport || !route.IsUp(e.From, e.Lane))
                {
                    return true;
                }
            }
        }
        e = default;
        return false;
    }

    public void Refuse(NodeId peer, string reason) => RouteTo(peer)?.Refuse(peer, reason);

    public bool IsUp(NodeId peer, PeerLane lane) => RouteTo(peer)?.IsUp(peer, lane) ?? false;

    public void ReportDrop(NodeId peer, PeerLane lane) => RouteTo(peer)?.ReportDrop(peer, lane);

    public PeerTraffic TrafficOf(NodeId peer) => RouteTo(peer)?.TrafficOf(peer) ?? default;

    public async ValueTask DisposeAsync()
    {
        foreach (var transport in _transports)
        {
            await transport.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The own host is left out. It can be localhost, which the certificates of all machines name.</summary>
    private IEnumerable<string> HostsOf(IReadOnlyList<InitialMember> members)
    {
        var listed = members.Where(member => member.Id != _own.Node).Select(
            static member => NodeUrl.TryParsePeer(member.PeerUrls[0], out var url, out _) ? url.Host : "");
        if (!_own.MemberList.IsEmpty || _members.Count > 0 || host.Discovery is not null)
        {
            return listed;
        }
        // A directory without a list asks the members in its settings, so it also takes their calls.
        var initial = host.InitialCluster.Where(member => member.Name != host.Name);
        return listed.Concat(initial.Select(static member => member.PeerUrl.Host));
    }

    private IPeerLinks? RouteTo(NodeId peer) =>
        _routes is var routes && peer.Number < routes.Length ? routes[peer.Number] : null;

    private void UseTcp(Dictionary<NodeId, PeerAddress> members)
    {
        var url = host.ListenPeerUrl;
        _tcp?.SetMembers(members);
        _tcp ??= Add(new TcpPeers(
            Limited(new TcpPeersOptions
            {
                Self = _own.Node,
                ClusterId = _own.ClusterId,
                Incarnation = _own.Incarnation,
                Identity = _own.Identity,
                Members = members,
                Listen = url.IsZeroMq ? [] : [EndPointOf(url)],
                ListensWithTls = url.IsTls || (Tls is not null && !MayBePlain(url, PlainLinks)),
                PlainLinks = PlainLinks,
                HearStranger = HearStranger,
                Tls = Tls,
                TakeFrames = links.TakeFrames,
            }),
            links.Wake, loggers));
    }

    private void UseZeroMq(Dictionary<NodeId, string> endpoints)
    {
        if (ZeroMq is null)
        {
            throw new NodeStartException(ZeroMqIsMissing);
        }
        var members = new ZeroMqMembers(endpoints, _members);
        if (_zeroMq is not null)
        {
            _zeroMq.SetMembers(members);
            return;
        }
        var opened = ZeroMq.Open(host, links, members, Limited, loggers);
        Add(opened.Peers);
        _zeroMq = opened;
    }

    private MemoryPeersOptions OptionsFor(MemoryNetwork network) => Limited(new MemoryPeersOptions
    {
        Self = _own.Node,
        ClusterId = _own.ClusterId,
        Incarnation = _own.Incarnation,
        Identity = _own.Identity,
        Network = network,
    });

    private T Limited<T>(T options)
        where T : PeerLinkOptions
    {
        Limits = links.Memory.Limit(options, host.RequestBytesMax) with
        {
            AnswerInquiry = links.AnswerInquiry,
            RefusesPredecessor = links.RefusesPredecessor,
            NameOf = id => _members.FirstOrDefault(m => m.Id == id && m.Name.Length > 0)?.Name ?? $"member {id.Number}",
        };
        return (T)Limits;
    }

    private T Add<T>(T transport)
        where T : IPeerLinks
    {
        _transports = [.. _transports, transport];
        if (_isStarted)
        {
            transport.Start();
        }
        return transport;
    }
}
