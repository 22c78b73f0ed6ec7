using System.Buffers.Binary;
using System.Globalization;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>
/// Accepts connections on a ROUTER socket and performs their handshakes. The socket is always read, so one lane cannot
/// block another. Credit limits how much each member can send.
/// </summary>
internal sealed class Listener : Port
{
    private const string UnknownCaller = "an unknown node";

    /// <summary>
    /// How long a closed connection is remembered. Its last messages can arrive after libzmq has reported its end. They
    /// would otherwise look like messages of a new connection.
    /// </summary>
    private static readonly TimeSpan MemoryTime = TimeSpan.FromSeconds(1);

    private readonly HandshakeRules _rules;
    private readonly Func<NodeId, Peer?> _find;
    private readonly LinkContext _context;
    private readonly MonitorPort _monitor;
    private readonly LogRateLimiter[] _refusalLines;
    private readonly Dictionary<uint, Caller> _callers = [];
    private readonly Queue<(TimeSpan Until, uint Id)> _ended = new();
    private readonly List<int> _lost = [];

    /// <summary>Closed connections at their high-water mark. The other end does not know it yet.</summary>
    private readonly List<Caller> _unended = [];

    public Listener(HandshakeRules rules, Func<NodeId, Peer?> find, LinkContext context)
        : base(Open(context))
    {
        (_rules, _find, _context) = (rules, find, context);
        _refusalLines = [.. Enum.GetValues<RefusalKind>().Select(
            _ => new LogRateLimiter(context.Options.Clock, context.Options.RepeatedLineInterval))];
        _monitor = MonitorPort.Open(context.Loop.Context, Socket, ZmqEvents.Disconnected, Lost);
        context.Loop.Add(this);
        context.Loop.Add(_monitor);
    }

    public ZmqSend TrySend(ReadOnlyMemory<byte> id, ReadOnlySpan<byte> envelope, ReadOnlySpan<byte> frames)
    {
        IsTouched = true;
        var result = Socket.TrySend(id.Span, hasMore: true);
        return result == ZmqSend.Sent ? Socket.TrySend(envelope, frames) : result;
    }

    /// <summary>Asks the other end to close its connection, as soon as there is room for the message.</summary>
    public void SendEnd(Caller caller)
    {
        if (caller.TrySend([], []) == ZmqSend.Full)
        {
            _unended.Add(caller);
        }
    }

    /// <summary>Sends what <see cref="SendEnd"/> could not send. Returns false if a connection is still full.</summary>
    public bool SendEnds()
    {
        if (IsRetired)
        {
            _unended.Clear(); // All connections end with the socket.
        }
        else if (_unended.Count > 0)
        {
            _unended.RemoveAll(static caller => caller.TrySend([], []) != ZmqSend.Full);
        }
        return _unended.Count == 0;
    }

    public override bool Drain()
    {
        var hadInput = false;
        while (Socket.TryReceive(Blocks, out var id))
        {
            hadInput = true;
            // libzmq generates routing ids of a zero byte and a 32-bit number. Only a foreign program chooses another
            // one, and it must not be taken for the connection with the same number.
            var isNumbered = id.Bytes.Span is [0, _, _, _, _];
            var key = isNumbered ? BinaryPrimitives.ReadUInt32BigEndian(id.Bytes.Span[1..]) : 0;
            var caller = isNumbered ? _callers.GetValueOrDefault(key) : null;
            if (!id.HasMore || !Socket.TryReceive(Blocks, out var body, withOrigin: caller is null))
            {
                continue;
            }
            for (var hasMore = body.HasMore; hasMore && Socket.TryReceive(Blocks, out var surplus);)
            {
                hasMore = surplus.HasMore;
            }
            if (isNumbered)
            {
                Take(key, id.Bytes, caller, body);
            }
        }
        EndLost();
        return hadInput;
    }

    /// <summary>
    /// Refuses callers whose handshake has timed out, and forgets closed connections. Returns the time until the next
    /// call.
    /// </summary>
    public TimeSpan Advance(TimeSpan now)
    {
        while (_ended.TryPeek(out var oldest) && oldest.Until <= now)
        {
            _callers.Remove(_ended.Dequeue().Id);
        }
        var next = _ended.Count > 0 ? _ended.Peek().Until - now : TimeSpan.MaxValue;
        foreach (var caller in _callers.Values)
        {
            if (caller.IsHandshaking && caller.Deadline <= now)
            {
                var limit = _context.Options.HandshakeTimeout.TotalSeconds;
                Refuse(caller, new HandshakeRefusal(RefusalKind.TimedOut, string.Create(
                    CultureInfo.InvariantCulture, $"the handshake was not finished within {limit:0.###} s")));
            }
            else if (caller.IsHandshaking && caller.Deadline - now < next)
            {
                next = caller.Deadline - now;
            }
        }
        return next;
    }

    public override void EndMonitor() => Socket.Monitor(null, ZmqEvents.None);

    private static ZmqSocket Open(LinkContext context)
    {
        var socket = SocketOptions.Open(ZmqSocketType.Router, context);
        // Without this option, a ROUTER socket drops messages silently if the connection is gone or at its high-water
        // mark.
        socket.Set(ZmqOption.RouterMandatory, 1);
        if (context.Options.Keys is not null)
        {
            socket.Set(ZmqOption.CurveServer, 1);
        }
        return socket;
    }

    private void Take(uint key, ReadOnlyMemory<byte> id, Caller? caller, ZmqPart body)
    {
        if (caller is { Session: { } session })
        {
            session.Take(body.Bytes);
        }
        else if (caller is null)
        {
            // The operating system reuses file descriptors. So the end of an earlier connection must be processed
            // before a new one is added.
            _monitor.Drain();
            EndLost();
            caller = new Caller(this, id.ToArray(), body.Connection, body.User)
            {
                Deadline = _context.Now + _context.Options.HandshakeTimeout,
            };
            _callers.Add(key, caller);
            LimitHandshakes();
            _context.Loop.Wake();
            TakeHello(caller, body.Bytes.Span);
        }
        else if (!caller.IsClosed)
        {
            TakeWelcome(caller, body.Bytes.Span);
        }
    }

    private void TakeHello(Caller caller, ReadOnlySpan<byte> bytes)
    {
        var decoding = HandshakeCodec.Decode(bytes, out var message, out _);
        if (message.Body is { } inquiry)
        {
            caller.TrySend([], HandshakeCodec.WriteInquiry(_context.Options.AnswerInquiry(inquiry)));
            caller.Close(SessionEnd.Lost);
            return;
        }
        if (decoding != HandshakeDecoding.Whole || message.Kind != HandshakeKind.Hello)
        {
            Refuse(caller, HandshakeRefusal.Of(decoding, message, bytes));
            return;
        }
        var hello = message.Hello;
        if ((_rules.CheckInbound(hello) ?? CheckKey(caller, hello) ?? LaneOf(hello).CurrentRefusal()) is { } refusal)
        {
            if (_context.Removed.Explain(refusal, hello))
            {
                caller.Close(SessionEnd.Refused);
            }
            else
            {
                Refuse(caller, refusal, NameOf(hello));
            }
            return;
        }
        caller.Hello = hello;
        caller.TrySend([], HandshakeCodec.Write(_rules.HelloTo(new NodeId(hello.From), hello.Lane)));
    }

    private void TakeWelcome(Caller caller, ReadOnlySpan<byte> bytes)
    {
        var decoding = HandshakeCodec.Decode(bytes, out var message, out _);
        var hello = caller.Hello!.Value;
        if (decoding != HandshakeDecoding.Whole || message.Kind != HandshakeKind.Welcome)
        {
            Refuse(caller, HandshakeRefusal.Of(decoding, message, bytes), NameOf(hello));
        }
        else if ((_rules.CheckInbound(hello) ?? LaneOf(hello).CurrentRefusal()) is { } refusal)
        {
            Refuse(caller, refusal, NameOf(hello));
        }
        else
        {
            caller.Session = LaneOf(hello).Attach(caller, hello);
        }
    }

    /// <summary>With CURVE, the key of a connection must belong to the member that the Hello names.</summary>
    private HandshakeRefusal? CheckKey(Caller caller, in Hello hello) =>
        _context.Options.Keys is null || caller.User == new NodeId(hello.From).ToString()
            ? null
            : new HandshakeRefusal(
                RefusalKind.UnknownNode,
                $"the CURVE key of this connection belongs to {caller.User}, not n{hello.From}");

    private string NameOf(in Hello hello) => hello.ClusterId == _context.Options.ClusterId
        ? _context.Options.NameOf(new NodeId(hello.From))
        : UnknownCaller;

    private Lane LaneOf(in Hello hello) => _find(new NodeId(hello.From))!.LaneOf((PeerLane)hello.Lane);

    private void Refuse(Caller caller, HandshakeRefusal refusal, string name = UnknownCaller)
    {
        if (_refusalLines[(int)refusal.Kind].MayWrite(out var suppressed))
        {
            if (refusal.Kind == RefusalKind.ByPeer)
            {
                _context.Log.RefusedByCaller(name, caller.Remote, refusal.Reason, suppressed);
            }
            else
            {
                _context.Log.RefusedCaller(name, caller.Remote, refusal.Reason, suppressed);
            }
        }
        if (refusal.Kind != RefusalKind.ByPeer)
        {
            caller.TrySend([], HandshakeCodec.WriteRefusal(refusal.Reason));
        }
        caller.Close(SessionEnd.Refused);
    }

    /// <summary>
    /// Closes the oldest unfinished handshake if there are too many. Otherwise a flood of connections could keep
    /// members out.
    /// </summary>
    private void LimitHandshakes()
    {
        var max = _context.Options.HandshakesInFlightMax;
        var pending = _callers.Values.Where(caller => caller.IsHandshaking);
        if (pending.Skip(max).Any())
        {
            if (_refusalLines[(int)RefusalKind.Busy].MayWrite(out var suppressed))
            {
                _context.Log.HandshakeEvicted(max, suppressed);
            }
            pending.MinBy(caller => caller.Deadline)!.Close(SessionEnd.Lost);
        }
    }

    private void Lost(ZmqEvents what, int connection)
    {
        _lost.Add(connection);
        IsTouched = true;
    }

    private void EndLost()
    {
        if (_lost.Count == 0)
        {
            return;
        }
        foreach (var (id, caller) in _callers)
        {
            if (_lost.Contains(caller.Connection) && !caller.IsLost)
            {
                caller.IsLost = true;
                caller.Session?.Close(CloseReasons.EndOfStream);
                caller.Close(SessionEnd.Lost);
                _ended.Enqueue((_context.Now + MemoryTime, id));
            }
        }
        _lost.Clear();
        _context.Loop.Wake();
    }
}
