using System.Net;
using Synod.Contracts;
using Synod.Contracts.Frames;

namespace Synod.Transport.Links;

/// <summary>How a connection ended. The dialer waits longer after a refusal.</summary>
internal enum ConnectionEnd
{
    Lost,
    Refused,
}

/// <summary>
/// One connection after its handshake. It is open, then possibly lingering, then closed. While it lingers, the last
/// frame with the reason is on its way to the peer. Frames and the final LinkDown are posted under one lock, so that no
/// frame follows the LinkDown.
/// </summary>
internal sealed class Connection : IDisposable
{
    private enum State
    {
        Open,
        Lingering,
        Closed,
    }

    private readonly Lock _gate = new();
    private readonly Lane _lane;
    private readonly LinkEnvironment _environment;
    private readonly PeerSocket _socket;
    private readonly Sender _sender;
    private readonly Receiver _receiver;
    private readonly TaskCompletionSource<ConnectionEnd> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The state changes under the lock and before the LinkDown is posted. So an owner that has taken the LinkDown can
    // no longer send on this connection.
    private volatile State _state = State.Open;
    private ITimer? _linger;

    public Connection(Lane lane, LinkEnvironment environment, PeerSocket socket)
    {
        _lane = lane;
        _environment = environment;
        _socket = socket;
        Remote = socket.RemoteEndPoint;
        var options = environment.Options;
        socket.Raw.Blocking = socket.Tls is not null; // A stream needs this mode. It is only used asynchronously.
        if (socket.Tls is null && lane.Which != PeerLane.Bulk)
        {
            InlineCompletions.TryEnable(socket.Raw); // Decryption and bulk data would delay other sockets.
        }
        _sender = new Sender(this, socket, lane.Meter, options.SendBytesMax(lane.Which), options.HoldBytesMax);
        _receiver = new Receiver(this, socket, lane.Which, options.ReceiveBufferBytes, options.FrameBytesMax);
    }

    public EndPoint? Remote { get; }

    /// <summary>Completes when the connection is no longer open.</summary>
    public Task<ConnectionEnd> Ended => _ended.Task;

    public bool IsOpen => _state == State.Open;

    public void StartReceiving() => _receiver.Execute();

    public bool TrySend(FrameParts frame, bool mayWait) => IsOpen && _sender.TryQueue(frame, mayWait);

    public void Flush() => _sender.Flush();

    /// <summary>Suspends the receiver if the owner has not yet taken enough of the earlier frames.</summary>
    public bool TryPark(Receiver receiver)
    {
        lock (_gate)
        {
            return _state == State.Open && _lane.ReceiveWindow.TryPark(receiver);
        }
    }

    /// <summary>Posts the complete frames of the receiver. Returns false if the connection has ended.</summary>
    public bool Take(Receiver receiver, int bytesRead)
    {
        var frames = 0;
        var frameBytes = 0L;
        string? end = null;
        var how = ConnectionEnd.Lost;
        lock (_gate)
        {
            if (_state != State.Open)
            {
                return _state == State.Lingering;
            }
            while (end is null)
            {
                var answer = receiver.TryCut(out var kind, out var payload);
                if (answer == FrameDecoding.Incomplete)
                {
                    break;
                }
                if (answer != FrameDecoding.Whole)
                {
                    end = Explain(answer);
                }
                else if (kind == FrameKind.Payload)
                {
                    frames++;
                    frameBytes += payload.Length;
                    _environment.Events.Post(_lane, new PeerEvent(
                        PeerEventKind.Frame, _lane.Peer.Id, _lane.Which, payload, DataIdentity.None, null));
                }
                else if (kind == FrameKind.Refusal)
                {
                    (end, how) = (RefusalText.Read(payload.Span), ConnectionEnd.Refused);
                }
                else if (kind == FrameKind.Goodbye)
                {
                    end = CloseReasons.Goodbye;
                }
            }
            _lane.ReceiveWindow.Add(frames, frameBytes);
            _lane.Meter.CountIn(frames, bytesRead);
        }
        if (frames > 0 && frameBytes <= TcpPeersOptions.TakeFramesBytesMax
            && _environment.Options.TakeFrames is { } takeFrames)
        {
            takeFrames();
        }
        else if (frames > 0)
        {
            _environment.Events.Wake();
        }
        if (end is not null)
        {
            Close(end, how);
        }
        return end is null;
    }

    /// <summary>
    /// Sends the reason to the peer, and closes the connection after a time in which the peer can read it.
    /// </summary>
    public void Refuse(string reason)
    {
        lock (_gate)
        {
            if (_state != State.Open)
            {
                return;
            }
            _state = State.Lingering;
            _receiver.Discard();
            if (_lane.Peer.Refusals.IsNew(reason))
            {
                _environment.Log.RefusedPeer(_lane.PeerName, _lane.Peer.Address, reason);
            }
            PostDown($"refused by this node: {reason}");
            _linger = _environment.Options.Clock.CreateTimer(
                static connection => ((Connection)connection!).Close(CloseReasons.Stopping),
                this, _environment.Options.LingerTimeout, Timeout.InfiniteTimeSpan);
        }
        _lane.ReceiveWindow.Unpark(_receiver);
        _sender.Finish(FrameKind.Refusal, RefusalText.Write(reason));
        Leave(ConnectionEnd.Refused);
    }

    /// <summary>
    /// Ends the connection because this node stops. The peer gets a Goodbye if the socket accepts it without waiting.
    /// Otherwise the peer sees a lost connection and logs a warning.
    /// </summary>
    public void ShutDown()
    {
        lock (_gate)
        {
            if (_state == State.Open)
            {
                // The peer may now close the connection first. That is not a lost connection.
                _state = State.Lingering;
                PostLinkDown(CloseReasons.Stopping);
            }
        }
        _sender.Finish(FrameKind.Goodbye, []);
        Close(CloseReasons.Stopping);
    }

    /// <summary>Ends the connection at once.</summary>
    public void Close(string reason, ConnectionEnd how = ConnectionEnd.Lost)
    {
        lock (_gate)
        {
            if (_state == State.Closed)
            {
                return;
            }
            var wasOpen = IsOpen;
            _state = State.Closed;
            if (wasOpen && how == ConnectionEnd.Refused)
            {
                if (_lane.Peer.Refusals.IsNew(reason))
                {
                    _environment.Log.RefusedByPeer(_lane.PeerName, _lane.Peer.Address, reason);
                }
                PostDown($"refused by {_lane.Peer.Id}: {reason}");
            }
            else if (wasOpen)
            {
                _lane.Peer.Refusals.Forget();
                PostLinkDown(reason);
            }
            _linger?.Dispose();
        }
        _socket.Dispose();
        _sender.Dispose();
        _receiver.Dispose();
        Leave(how);
    }

    /// <inheritdoc/>
    public void Dispose() => Close(CloseReasons.Stopping);

    private void PostLinkDown(string reason)
    {
        // No warning is logged when this node or the peer stops normally.
        if (reason is not (CloseReasons.Stopping or CloseReasons.Goodbye))
        {
            _environment.Log.LinkDown(_lane.PeerName, _lane.Which, Remote, reason);
        }
        PostDown(reason);
    }

    private void PostDown(string reason) => _environment.Events.Post(_lane, new PeerEvent(
        PeerEventKind.LinkDown, _lane.Peer.Id, _lane.Which, default, DataIdentity.None, reason));

    /// <summary>
    /// Called without the lock of this connection. The lock of the lane is always taken first; otherwise the two could
    /// deadlock.
    /// </summary>
    private void Leave(ConnectionEnd how)
    {
        _lane.Detach(this);
        _environment.Events.Wake();
        _ended.TrySetResult(how);
    }

    private string Explain(FrameDecoding answer) => answer == FrameDecoding.TooLong
        ? $"a frame over the limit of {_environment.Options.FrameBytesMax} bytes arrived; "
            + "check that all members have the same limits and the same version"
        : "a damaged frame arrived; if this repeats, check the network between the two nodes";
}
