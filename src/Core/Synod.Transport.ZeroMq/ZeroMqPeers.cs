using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Metering;
using Synod.Transport.ZeroMq.Handshakes;
using Synod.Transport.ZeroMq.Links;

namespace Synod.Transport.ZeroMq;

/// <summary>
/// Links to all other members over ZeroMQ, with three connections to each. They behave like those over TCP: frames of a
/// lane arrive completely and in order until its LinkDown. Of two members, the one with the lower number connects. Any
/// thread may send frames. Only one owner thread may take events and call Hold and Flush.
/// </summary>
internal sealed class ZeroMqPeers : IPeerLinks
{
    private readonly ZeroMqPeersOptions _options;
    private readonly ILogger _log;
    private readonly EventQueue<Lane> _events;
    private readonly SocketLoop _loop;
    private readonly LinkContext _context;
    private readonly HandshakeRules _rules;
    private readonly TransportMeter _meter;
    private readonly List<Dialer> _dialers = [];
    private volatile Peer[] _peers = [];
    private volatile Lane[] _lanes = [];
    private Listener? _listener;
    private bool _isDisposed;

    /// <summary>Creates the links. They open no connection before <see cref="Start"/>.</summary>
    /// <param name="options">This node, the other members, and limits.</param>
    /// <param name="wake">
    /// Called from any thread when there are new events. It must only signal, and must not throw.
    /// </param>
    /// <param name="logs">Creates the logger.</param>
    /// <exception cref="ArgumentException">The options are invalid; the message names the problem.</exception>
    /// <exception cref="ZeroMqException">ZeroMQ is not installed.</exception>
    public ZeroMqPeers(ZeroMqPeersOptions options, Action wake, ILoggerFactory logs)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(wake);
        ArgumentNullException.ThrowIfNull(logs);
        if (options.Problem() is { } problem)
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _options = options;
        _log = logs.CreateLogger<ZeroMqPeers>();
        _events = new EventQueue<Lane>(wake);
        _loop = new SocketLoop($"zeromq {options.Self}")
        {
            SendAll = SendAll,
            RunTimers = RunTimers,
            Fault = _events.Fault,
        };
        _context = new LinkContext(options, _events, _log, _loop);
        _rules = new HandshakeRules(options, node => Find(node) is not null);
        UseMembers();
        _meter = new TransportMeter(this, options.Self.ToString(), () => _lanes);
    }

    /// <summary>The addresses of this node with their actual port numbers; empty before <see cref="Start"/>.</summary>
    public IReadOnlyList<string> ListensOn { get; private set; } = [];

    /// <inheritdoc/>
    /// <exception cref="ZeroMqException">An address is not available.</exception>
    public void Start()
    {
        Check.That(_listener is null);
        if (_options.Keys is not null)
        {
            _ = new KeyCheck(_context);
        }
        _listener = new Listener(_rules, Find, _context);
        ListensOn = [.. _options.Listen.Select(_listener.Socket.Bind)];
        foreach (var endpoint in ListensOn)
        {
            _log.Listening(endpoint);
        }
        _loop.Start();
    }

    /// <summary>
    /// Replaces the members. The links to members that stay are kept, unless this node must dial another address.
    /// </summary>
    /// <param name="members">See <see cref="ZeroMqPeersOptions.Members"/>.</param>
    /// <param name="keys">The keys of all these members, if the links use keys.</param>
    public void SetMembers(IReadOnlyDictionary<NodeId, string> members, CurveKeys? keys) => _loop.Do(() =>
    {
        _context.Options = _options with { Members = members, Keys = keys };
        UseMembers();
        _loop.Wake();
    });

    /// <inheritdoc/>
    public bool TrySend(NodeId to, PeerLane lane, ReadOnlySpan<byte> frame)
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
        var session = found.Current;
        if (session is not null && session.TrySend(frame))
        {
            if (session.HasFrames)
            {
                _loop.Signal();
            }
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
    public void Hold() => _context.IsHeld = true;

    /// <inheritdoc/>
    public void Flush()
    {
        _context.IsHeld = false;
        foreach (var lane in _lanes)
        {
            if (lane.Current is { HasFrames: true })
            {
                _loop.Signal();
                return;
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
    public void Refuse(NodeId peer, string reason) => _loop.Do(() => Find(peer)?.Refuse(reason));

    /// <inheritdoc/>
    public bool IsUp(NodeId peer, PeerLane lane) => Find(peer)?.LaneOf(lane).Current is { IsOpen: true };

    /// <inheritdoc/>
    public PeerTraffic TrafficOf(NodeId peer)
    {
        var traffic = default(PeerTraffic);
        foreach (var lane in Find(peer)?.Lanes ?? [])
        {
            traffic = new PeerTraffic(
                traffic.BytesSent + lane.Meter.BytesOut, traffic.BytesReceived + lane.Meter.BytesIn,
                traffic.FramesDropped + lane.Meter.Drops);
        }
        return traffic;
    }

    /// <summary>
    /// Closes all addresses and connections. Queued frames are lost. It takes at most
    /// <see cref="PeerLinkOptions.LingerTimeout"/>, if a peer does not read.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }
        _loop.Do(() =>
        {
            _isDisposed = true;
            foreach (var lane in _lanes)
            {
                lane.Current?.ShutDown();
            }
            _listener?.Retire(_options.LingerTimeout);
        });
        await Task.Run(_loop.Dispose).ConfigureAwait(false);
        _meter.Dispose();
    }

    private void UseMembers()
    {
        var members = _context.Options.Members;
        var peers = _peers.Where(peer => members.TryGetValue(peer.Id, out var address)
            && (peer.Id < _options.Self || address == peer.Address)).ToList();
        _context.Removed.Update(_peers.Select(static peer => peer.Id), members.Keys);
        foreach (var removed in _peers.Except(peers))
        {
            Array.ForEach(removed.Lanes, static lane => lane.Current?.ShutDown());
            _dialers.FindAll(dialer => dialer.Peer == removed).ForEach(static dialer => dialer.Stop());
            _dialers.RemoveAll(dialer => dialer.Peer == removed);
        }
        foreach (var (id, address) in members.Where(m => m.Key != _options.Self && peers.All(p => p.Id != m.Key)))
        {
            var added = new Peer(id, address, _context);
            peers.Add(added);
            _dialers.AddRange(id > _options.Self ? added.Lanes.Select(lane => new Dialer(lane, _rules, _context)) : []);
        }
        _peers = [.. peers.OrderBy(static peer => peer.Id)];
        _lanes = [.. _peers.SelectMany(static peer => peer.Lanes)];
    }

    private bool SendAll()
    {
        var isAllSent = _listener?.SendEnds() ?? true;
        foreach (var lane in _lanes)
        {
            isAllSent &= lane.Current?.Pump() ?? true;
        }
        return isAllSent;
    }

    private TimeSpan RunTimers()
    {
        if (_isDisposed)
        {
            return TimeSpan.MaxValue;
        }
        var now = _context.Now;
        var next = _listener!.Advance(now);
        foreach (var dialer in _dialers)
        {
            var wait = dialer.Advance(now);
            next = wait < next ? wait : next;
        }
        return next;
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
}
