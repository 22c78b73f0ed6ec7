using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Metering;

namespace Synod.Transport.Links;

/// <summary>
/// One lane to one peer. It has at most one connection at a time, and continues to exist without one.
/// </summary>
internal sealed class Lane(Peer peer, PeerLane which, LinkEnvironment environment) : IMeteredLane
{
    private readonly Lock _gate = new();
    private volatile Connection? _current;
    private int _linkUpsWaiting;
    private volatile bool _isStopped;

    public Peer Peer => peer;

    public NodeId PeerId => peer.Id;

    public string PeerName => environment.Options.NameOf(peer.Id);

    public PeerLane Which => which;

    public LaneMeter Meter { get; } = new();

    public ReceiveWindow ReceiveWindow { get; } =
        new(environment.Options.ReceiveFramesMax, environment.Options.ReceiveBytesMax);

    /// <summary>Limits the log lines about frames that are dropped because the queue is full.</summary>
    public LogRateLimiter QueueFullLines { get; } =
        new(environment.Options.Clock, environment.Options.RepeatedLineInterval);

    public Connection? Current => _current;

    public bool IsStopped => _isStopped;

    public bool IsConnected => _current is not null;

    /// <summary>Why no new connection is accepted at present, or null.</summary>
    public HandshakeRefusal? CurrentRefusal() =>
        peer.HoldOff.Reason is { } reason ? HandshakeRefusal.HeldOff(reason)
        : Volatile.Read(ref _linkUpsWaiting) >= environment.Options.LinkEventsMax ? HandshakeRefusal.Busy
        : null;

    /// <summary>
    /// Makes a socket whose handshake is complete the connection of this lane. It replaces the earlier connection.
    /// Returns null and closes the socket if the lane accepts no connection any more.
    /// </summary>
    public Connection? Attach(PeerSocket socket, in Hello hello)
    {
        Connection connection;
        lock (_gate)
        {
            if (_isStopped || CurrentRefusal() is not null)
            {
                socket.Dispose();
                return null;
            }
            _current?.Close(CloseReasons.Replaced);
            connection = new Connection(this, environment, socket);
            _linkUpsWaiting++;
            Meter.Connections++;
            environment.Log.LinkUp(PeerName, which, connection.Remote, hello.Incarnation, hello.FeatureLevel);
            environment.Events.Post(this, new PeerEvent(
                PeerEventKind.LinkUp, peer.Id, which, default, new DataIdentity(hello.Identity), null,
                hello.Incarnation, hello.FeatureLevel));
            _current = connection;
        }
        environment.Events.Wake();
        connection.StartReceiving();
        return connection;
    }

    /// <summary>
    /// Refuses the current connection. The caller must have started the hold-off; otherwise a new connection could be
    /// accepted immediately afterwards.
    /// </summary>
    public void Refuse(string reason)
    {
        Connection? refused;
        lock (_gate)
        {
            refused = _current;
        }
        refused?.Refuse(reason);
    }

    /// <summary>Removes the connection if it is still the current one.</summary>
    public void Detach(Connection connection)
    {
        lock (_gate)
        {
            if (_current == connection)
            {
                _current = null;
            }
        }
    }

    /// <summary>Called when the owner has taken an event of this lane.</summary>
    public void Taken(in PeerEvent taken)
    {
        if (taken.Kind == PeerEventKind.Frame)
        {
            ReceiveWindow.Remove(taken.Frame.Length);
        }
        else if (taken.Kind == PeerEventKind.LinkUp)
        {
            // Attach posts the event first and then sets the connection, both under this lock. Once the lock is free,
            // the connection is set and the owner can send.
            lock (_gate)
            {
                _linkUpsWaiting--;
            }
        }
    }

    /// <summary>Posts a LinkDown for a connection that was refused during its handshake.</summary>
    public void PostRefused(string reason)
    {
        environment.Events.Post(
            this, new PeerEvent(PeerEventKind.LinkDown, peer.Id, which, default, DataIdentity.None, reason));
        environment.Events.Wake();
    }

    /// <summary>Closes the lane permanently.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
        }
        _current?.ShutDown();
    }
}
