using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Links;

/// <summary>
/// One connection of a lane after its handshake. Messages have numbers: if ZeroMQ has dropped one, the session ends
/// with a LinkDown, so that no frame is ever missing between two others. All methods but <see cref="TrySend"/> need the
/// lock of the <see cref="SocketLoop"/>.
/// </summary>
internal sealed class Session(Lane lane, IRoute route, LinkContext context)
{
    private readonly Outbox _outbox = new(context.Options.SendBytesMax(lane.Which));
    private ulong _lastSent;
    private ulong _lastReceived;
    private bool _hasReceived;
    private long _framesSent;
    private long _bytesSent;
    private Envelope _credit;
    private volatile bool _isOpen = true;

    public bool IsOpen => _isOpen;

    /// <summary>Whether there are frames to send now. After a call of Hold, small amounts wait for Flush.</summary>
    public bool HasFrames =>
        _outbox.WaitingBytes is > 0 and var waiting
        && (!context.IsHeld || waiting >= context.Options.HoldBytesMax);

    /// <summary>Queues a copy of the frame. Returns false if the session is closed or its queue is full.</summary>
    public bool TrySend(ReadOnlySpan<byte> frame) => _isOpen && _outbox.TryAppend(frame);

    /// <summary>
    /// Sends waiting frames as far as the peer's credit reaches, many in one message. Returns false if libzmq accepts
    /// no more at present.
    /// </summary>
    public bool Pump()
    {
        while (_isOpen)
        {
            var frames = 0;
            var batch = HasFrames
                ? _outbox.Peek(
                    _credit.FramesMax - _framesSent, _credit.BytesMax - _bytesSent, context.Options.MessageBytesMax,
                    out frames)
                : [];
            if (frames == 0 && !lane.Credit.IsDue)
            {
                return true;
            }
            switch (Send(batch, frames > 0))
            {
                case ZmqSend.Full:
                    return false;
                case ZmqSend.Unreachable:
                    Close(CloseReasons.EndOfStream);
                    return true;
            }
            _outbox.Remove(batch.Length);
            _framesSent += frames;
            _bytesSent += batch.Length - (frames * FrameCodec.HeaderBytes);
            lane.Meter.FramesOut += frames;
            lane.Meter.BytesOut += batch.Length;
        }
        return true;
    }

    /// <summary>Posts the frames of a received message.</summary>
    public void Take(ReadOnlyMemory<byte> message)
    {
        if (!_isOpen)
        {
            return;
        }
        if (message.Length < Envelope.Bytes)
        {
            Close(message.IsEmpty ? CloseReasons.EndOfStream : "a message without its envelope arrived");
            return;
        }
        // The peer can refuse the connection when it gets the Welcome, after which this session has begun.
        if (!_hasReceived && HandshakeCodec.Decode(message.Span, out var answer, out _) == HandshakeDecoding.Whole
            && answer.Kind == HandshakeKind.Refusal)
        {
            Close(answer.Reason ?? "", SessionEnd.Refused);
            return;
        }
        _hasReceived = true;
        var envelope = Envelope.Read(message.Span);
        var hasFrames = message.Length > Envelope.Bytes;
        var expected = _lastReceived + (hasFrames ? 1u : 0u);
        if (envelope.Number != expected)
        {
            Close($"ZeroMQ has lost messages: number {envelope.Number} arrived instead of {expected}");
            return;
        }
        _lastReceived = expected;
        _credit = envelope;
        if (hasFrames)
        {
            TakeFrames(message[Envelope.Bytes..]);
            context.Events.Wake();
        }
    }

    /// <summary>Sends the reason to the peer and closes the session.</summary>
    public void Refuse(string reason)
    {
        if (lane.Peer.Refusals.IsNew(reason))
        {
            context.Log.RefusedPeer(lane.PeerName, lane.Peer.Address, reason);
        }
        Finish(FrameKind.Refusal, RefusalText.Write(reason), $"refused by this node: {reason}", SessionEnd.Refused);
    }

    /// <summary>Closes the session because this node stops.</summary>
    public void ShutDown() => Finish(FrameKind.Goodbye, [], CloseReasons.Stopping, SessionEnd.Lost);

    /// <summary>Closes the session. The peer notices it.</summary>
    public void Close(string reason, SessionEnd how = SessionEnd.Lost)
    {
        if (!_isOpen)
        {
            return;
        }
        if (how == SessionEnd.Refused)
        {
            if (lane.Peer.Refusals.IsNew(reason))
            {
                context.Log.RefusedByPeer(lane.PeerName, lane.Peer.Address, reason);
            }
            reason = $"refused by {lane.PeerId}: {reason}";
        }
        else
        {
            lane.Peer.Refusals.Forget();
            if (reason != CloseReasons.Goodbye)
            {
                context.Log.LinkDown(lane.PeerName, lane.Which, route.Remote, reason);
            }
        }
        End(reason, how);
    }

    private void TakeFrames(ReadOnlyMemory<byte> rest)
    {
        lane.Meter.CountIn(0, rest.Length);
        while (!rest.IsEmpty)
        {
            var answer = FrameCodec.Decode(rest.Span, context.Options.FrameBytesMax, out var header, out _);
            if (answer != FrameDecoding.Whole)
            {
                Close(answer == FrameDecoding.TooLong
                    ? $"a frame over the limit of {context.Options.FrameBytesMax} bytes arrived; "
                        + "check that all members have the same limits and the same version"
                    : "a damaged frame arrived; if this repeats, check the network between the two nodes");
                return;
            }
            var payload = rest.Slice(FrameCodec.HeaderBytes, header.PayloadBytes);
            rest = rest[header.FrameBytes..];
            switch (header.Kind)
            {
                case FrameKind.Payload when lane.Credit.TryAdd(payload.Length):
                    lane.Meter.CountIn(1, 0);
                    context.Events.Post(lane, new PeerEvent(
                        PeerEventKind.Frame, lane.PeerId, lane.Which, payload, DataIdentity.None, null));
                    break;
                case FrameKind.Payload:
                    Close("the peer sent more frames than it had credit for");
                    return;
                case FrameKind.Refusal:
                    Close(RefusalText.Read(payload.Span), SessionEnd.Refused);
                    return;
                case FrameKind.Goodbye:
                    Close(CloseReasons.Goodbye);
                    return;
            }
        }
    }

    private void Finish(FrameKind kind, ReadOnlySpan<byte> payload, string reason, SessionEnd how)
    {
        if (!_isOpen)
        {
            return;
        }
        Span<byte> last = stackalloc byte[FrameCodec.HeaderBytes + RefusalText.BytesMax];
        // If libzmq does not accept this frame, the peer sees a lost connection instead.
        _ = Send(last[..FrameCodec.Write(last, kind, payload)], hasFrames: true);
        End(reason, how);
    }

    private ZmqSend Send(ReadOnlySpan<byte> frames, bool hasFrames)
    {
        Span<byte> start = stackalloc byte[Envelope.Bytes];
        var number = _lastSent + (hasFrames ? 1u : 0u);
        var credit = lane.Credit.Offer();
        new Envelope(number, credit.Frames, credit.Bytes).Write(start);
        var result = route.TrySend(start, frames);
        if (result == ZmqSend.Sent)
        {
            _lastSent = number;
            lane.Credit.Grant(credit);
        }
        return result;
    }

    /// <summary>
    /// Ends the session. No frame follows the LinkDown, and an owner that has taken the LinkDown can no longer send.
    /// </summary>
    private void End(string reason, SessionEnd how)
    {
        _isOpen = false;
        lane.Detach();
        lane.PostDown(reason);
        route.Close(how);
    }
}
