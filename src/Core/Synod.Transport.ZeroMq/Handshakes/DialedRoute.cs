using System.Net.Sockets;
using Synod.Contracts.Frames;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>
/// One connection to a peer: a DEALER socket that connects once. After a lost connection, libzmq would reconnect the
/// socket and continue with the next message, although messages in transit are lost. So the socket is closed when its
/// connection is lost.
/// </summary>
internal sealed class DialedRoute : Port, IRoute
{
    private const int ReconnectNever = int.MaxValue / 2;
    private const ZmqEvents Ends = ZmqEvents.ConnectRetried | ZmqEvents.Disconnected | ZmqEvents.HandshakeFailed
        | ZmqEvents.HandshakeFailedProtocol | ZmqEvents.HandshakeFailedAuthentication;

    private readonly Dialer _dialer;
    private readonly Lane _lane;
    private readonly LinkContext _context;
    private readonly MonitorPort _monitor;
    private Session? _session;
    private bool _isAnswered;
    private string? _lost;

    public DialedRoute(Dialer dialer, Lane lane, string endpoint, TimeSpan deadline, LinkContext context)
        : base(Open(lane, context))
    {
        _dialer = dialer;
        _lane = lane;
        _context = context;
        Deadline = deadline;
        _monitor = MonitorPort.Open(context.Loop.Context, Socket, Ends, Ended);
        context.Loop.Add(this);
        context.Loop.Add(_monitor);
        if (!Socket.Connect(endpoint))
        {
            _lost = $"ZeroMQ cannot connect to {endpoint}: {ZmqError.Last()}";
        }
    }

    /// <summary>When the handshake must be complete.</summary>
    public TimeSpan Deadline { get; }

    public bool IsAttached => _session is not null;

    public string Remote => _lane.Peer.Address;

    public void Attach(in Hello hello) => _session = _lane.Attach(this, hello);

    public ZmqSend TrySend(ReadOnlySpan<byte> envelope, ReadOnlySpan<byte> frames)
    {
        IsTouched = true;
        return Socket.TrySend(envelope, frames);
    }

    public override bool Drain()
    {
        var hadInput = false;
        while (!IsRetired && Socket.TryReceive(Blocks, out var part))
        {
            (hadInput, _isAnswered) = (true, true);
            if (_session is not null)
            {
                _session.Take(part.Bytes);
            }
            else
            {
                _dialer.Answer(this, part.Bytes);
            }
        }
        // Messages that arrived before the end of the connection are delivered first.
        if (_lost is not null && !IsRetired)
        {
            if (_session is not null)
            {
                _session.Close(CloseReasons.EndOfStream);
            }
            else
            {
                _dialer.Fail(this, _lost);
            }
        }
        return hadInput;
    }

    public void Close(SessionEnd how) => Close((SessionEnd?)how);

    /// <summary>Closes the connection. The argument is null if the handshake was not completed.</summary>
    public void Close(SessionEnd? how)
    {
        if (IsRetired)
        {
            return;
        }
        _context.Loop.Retire(this, _isAnswered && _lost is null ? _context.Options.LingerTimeout : TimeSpan.Zero);
        _context.Loop.Retire(_monitor, TimeSpan.Zero);
        _dialer.Schedule(how);
    }

    public override void EndMonitor() => Socket.Monitor(null, ZmqEvents.None);

    private static ZmqSocket Open(Lane lane, LinkContext context)
    {
        var socket = SocketOptions.Open(ZmqSocketType.Dealer, context);
        socket.Set(ZmqOption.ReconnectInterval, ReconnectNever);
        if (context.Options.Keys is { } keys)
        {
            socket.Set(ZmqOption.CurveServerKey, keys.Members[lane.PeerId]);
        }
        return socket;
    }

    private void Ended(ZmqEvents what, int value)
    {
        _lost ??= what switch
        {
            ZmqEvents.ConnectRetried => CloseReasons.Of(SocketError.ConnectionRefused),
            ZmqEvents.HandshakeFailedAuthentication => "the peer refuses the CURVE key of this node",
            ZmqEvents.Disconnected =>
                "the connection was closed during the handshake; check that both nodes have the same public.keys",
            _ => "the ZeroMQ handshake failed; check that both nodes use ZeroMQ, and that both have the same public.keys or none",
        };
        IsTouched = true;
    }
}
