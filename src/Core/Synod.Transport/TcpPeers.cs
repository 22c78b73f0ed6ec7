using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Handshakes;
using Synod.Transport.Links;
using Synod.Transport.Metering;

namespace Synod.Transport;

/// <summary>
/// Links to all other members over TCP, with three connections to each. Of two members, the one with the lower number
/// connects. Any thread may send frames. Only one owner thread may take events and call Hold and Flush.
/// </summary>
internal sealed class TcpPeers : IPeerLinks
{
    /// <summary>The name of the <c>Meter</c> with the counters of the links.</summary>
    public const string MeterName = TransportMeter.MeterName;

    private readonly TcpPeersOptions _options;
    private readonly ILogger _log;
    private readonly EventQueue<Lane> _events;
    private readonly LinkEnvironment _environment;
    private readonly Admission _admission;
    private readonly Listener _listener;
    private readonly TransportMeter _meter;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private volatile Peer[] _peers = [];
    private volatile bool _isHeld;
    private bool _isStarted;
    private bool _isDisposed;

    /// <summary>Creates the links. They open no socket before <see cref="Start"/>.</summary>
    /// <param name="options">This node, the other members, and limits.</param>
    /// <param name="wake">
    /// Called from any thread when there are new events. It must only signal, and must not throw.
    /// </param>
    /// <param name="logs">Creates the logger.</param>
    /// <exception cref="ArgumentException">The options are invalid; the message names the problem.</exception>
    public TcpPeers(TcpPeersOptions options, Action wake, ILoggerFactory logs)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(wake);
        ArgumentNullException.ThrowIfNull(logs);
        if (options.Problem() is { } problem)
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _options = options;
        _log = logs.CreateLogger<TcpPeers>();
        _events = new EventQueue<Lane>(wake);
        _environment = new LinkEnvironment(options, _events, _log);
        _admission = new Admission(options, Find);
        SetMembers(options.Members);
        _listener = new Listener(options, new InboundHandshake(options, _admission, _log), _events, _log);
        _meter = new TransportMeter(
            this, options.Self.ToString(), () => _peers.SelectMany(peer => peer.Lanes.ToArray()));
    }

    /// <summary>The addresses of this node with their actual port numbers; empty before <see cref="Start"/>.</summary>
    public IReadOnlyList<IPEndPoint> ListensOn => _listener.EndPoints;

    /// <summary>Listens on the ports and starts to connect to the peers.</summary>
    /// <exception cref="PortUnavailableException">A port is not available.</exception>
    public void Start()
    {
        Check.That(!_isStarted);
        _listener.Bind();
        _isStarted = true;
        _running.Add(_listener.RunAsync(_stop.Token));
        Dial(_peers);
    }

    /// <summary>
    /// Replaces the members. The links to members that stay are kept, unless this node must dial another address. It
    /// must not run at the same time as itself, <see cref="Start"/> or <see cref="DisposeAsync"/>.
    /// </summary>
    public void SetMembers(IReadOnlyDictionary<NodeId, PeerAddress> members)
    {
        var kept = Array.FindAll(_peers, peer => members.TryGetValue(peer.Id, out var address)
            && (peer.Id < _options.Self || address == peer.Address));
        Peer[] added =
        [
            .. members.Where(member => member.Key != _options.Self && kept.All(peer => peer.Id != member.Key))
                .Select(member => new Peer(member.Key, member.Value, _environment)),
        ];
        _admission.Removed.Update(_peers.Select(static peer => peer.Id), members.Keys);
        foreach (var removed in _peers.Except(kept))
        {
            removed.Stop();
        }
        _peers = [.. kept.Concat(added).OrderBy(static peer => peer.Id)];
        Dial(_isStarted ? added : []);
    }

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame) =>
        TrySend(to, lane, new FrameParts([], frame));

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, FrameParts frame)
    {
        if (Find(to)?.LaneOf(lane) is not { } found)
        {
            return false;
        }
        if (frame.Length > _options.FrameBytesMax)
        {
            found.Meter.CountDrop();
            _log.FrameTooLong(frame.Length, _options.NameOf(to), lane, _options.FrameBytesMax);
            return false;
        }
        var connection = found.Current;
        if (connection is not null && connection.TrySend(frame, mayWait: _isHeld))
        {
            return true;
        }
        ReportDrop(to, lane);
        return false;
    }

    /// <inheritdoc/>
    public void ReportDrop(NodeId peer, PeerLane lane)
    {
        var found = Find(peer)?.LaneOf(lane);
        found?.Meter.CountDrop();
        if (found?.Current is { IsOpen: true } && found.QueueFullLines.MayWrite(out var suppressed))
        {
            _log.QueueFull(lane, _options.NameOf(peer), suppressed);
        }
    }

    /// <inheritdoc/>
    public void Hold() => _isHeld = true;

    /// <inheritdoc/>
    public void Flush()
    {
        // The flag is cleared first. The loop below sends frames that other threads have queued before. A thread that
        // queues a frame afterwards sends it itself.
        _isHeld = false;
        foreach (var peer in _peers)
        {
            foreach (var lane in peer.Lanes)
            {
                lane.Current?.Flush();
            }
        }
    }

    /// <inheritdoc/>
    public bool TryTakeEvent(out PeerEvent e, PeerLane upTo = PeerLane.Bulk)
    {
        if (!_events.TryTake(upTo, out var lane, out e))
        {
            return false;
        }
        lane.Taken(e);
        return true;
    }

    /// <inheritdoc/>
    public void Refuse(NodeId peer, string reason) => Find(peer)?.Refuse(reason);

    /// <inheritdoc/>
    public bool IsUp(NodeId peer, PeerLane lane) => Find(peer)?.LaneOf(lane).Current is { IsOpen: true };

    /// <inheritdoc/>
    public PeerTraffic TrafficOf(NodeId peer)
    {
        var traffic = default(PeerTraffic);
        foreach (var lane in Find(peer) is { } found ? found.Lanes : [])
        {
            traffic = new PeerTraffic(
                traffic.BytesSent + lane.Meter.BytesOut, traffic.BytesReceived + lane.Meter.BytesIn,
                traffic.FramesDropped + lane.Meter.Drops);
        }
        return traffic;
    }

    /// <summary>
    /// Closes all ports and connections. Queued frames are lost.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }
        _isDisposed = true;
        await _stop.CancelAsync().ConfigureAwait(false);
        _listener.Dispose();
        foreach (var peer in _peers)
        {
            peer.Stop();
        }
        await Task.WhenAll(_running).ConfigureAwait(false);
        _meter.Dispose();
        _stop.Dispose();
    }

    /// <summary>There are few members, so a linear search is faster than a table.</summary>
    private Peer? Find(NodeId id)
    {
        foreach (var peer in _peers)
        {
            if (peer.Id == id)
            {
                return peer;
            }
        }
        return null;
    }

    private void Dial(Peer[] peers)
    {
        _running.RemoveAll(static task => task.IsCompletedSuccessfully);
        foreach (var lane in peers.Where(peer => peer.Id > _options.Self).SelectMany(peer => peer.Lanes.ToArray()))
        {
            _running.Add(new Dialer(lane, _admission, _options, _events, _log).RunAsync(_stop.Token));
        }
    }
}
