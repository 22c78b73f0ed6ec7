using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>
/// The data lane or the bulk lane to one peer. A frame that fits into the window passes unchanged. Other frames wait
/// here, and leave in pieces, so that both ends see their progress. Any thread may use it.
/// </summary>
internal sealed class PacedLane
{
    private static readonly TimeSpan ReportEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A report is lost if the control lane reconnects, so a silent peer is asked again.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    [ThreadStatic]
    private static ByteWriter? s_mark;

    private readonly Lock _gate = new();
    private readonly IPeers _links;
    private readonly NodeId _peer;
    private readonly PeerLane _lane;
    private readonly long _bytesMax;
    private readonly Action _wake;
    private readonly SendWindow _window;
    private readonly LaneDelay _delay;
    private readonly FrameAssembly _assembly;
    private readonly WaitingFrames _waiting = new();
    private readonly ByteWriter _packet = new(64);
    private bool _isUp;
    private Instant _reportAt;
    private Instant _askedAt;

    /// <param name="links">The transport.</param>
    /// <param name="peer">The other end.</param>
    /// <param name="lane">The lane.</param>
    /// <param name="bytesMax">The most bytes that wait or are not confirmed. A single frame may exceed it.</param>
    /// <param name="wake">Called when the lane may need <see cref="Tick"/>.</param>
    public PacedLane(IPeers links, NodeId peer, PeerLane lane, long bytesMax, Action wake)
    {
        (_links, _peer, _lane, _bytesMax, _wake) = (links, peer, lane, bytesMax, wake);
        _window = new SendWindow(lane);
        _delay = new LaneDelay(_window);
        _assembly = new FrameAssembly(lane);
    }

    /// <summary>Called for each frame that does not fit into the queue.</summary>
    public Action<NodeId, PeerLane>? ReportDrop { get; init; }

    /// <summary>A connection has ended or begun. The waiting frames are lost, as those of the transport are.</summary>
    /// <param name="isUp">Whether the lane is up. Until then, frames go to the transport unchanged.</param>
    public void Reset(bool isUp)
    {
        lock (_gate)
        {
            _isUp = isUp;
            _waiting.Clear();
            _window.Reset();
            _delay.Reset();
            _assembly.Reset();
        }
        _wake();
    }

    public bool TrySend(Instant now, FrameParts frame)
    {
        long? mark;
        lock (_gate)
        {
            if (_isUp && (!_waiting.IsEmpty || frame.Length > _window.Room))
            {
                return TryQueue(now, frame);
            }
            mark = _isUp && _window.AddFrame(now, now, frame.Length) ? _window.Sent : null;
        }
        // Outside the lock. Otherwise each store would wait for the system calls of the others.
        var isSent = _links.TrySend(_peer, _lane, frame);
        if (mark is { } offset)
        {
            SendMark(offset);
            _wake();
        }
        return isSent;
    }

    /// <returns>The frame that the piece completes, or null.</returns>
    public ReadOnlyMemory<byte>? Take(Instant now, in Piece piece)
    {
        lock (_gate)
        {
            var frame = _assembly.Add(piece);
            _delay.TakePiece(now, piece, isLast: frame is not null);
            Report(now);
            return frame;
        }
    }

    /// <inheritdoc cref="LaneDelay.TakeFrame"/>
    public void TakeFrame(Instant now)
    {
        lock (_gate)
        {
            _delay.TakeFrame(now);
        }
    }

    public void Take(Instant now, in LaneReport report)
    {
        lock (_gate)
        {
            _delay.Confirmed(now, _window.Confirm(now, report.Received));
            _delay.Take(now, report);
            SendWaiting(now);
        }
    }

    public LinkDelay DelayAt(Instant now)
    {
        lock (_gate)
        {
            return _delay.At(now);
        }
    }

    /// <summary>Tells the peer of late frames. Returns whether the lane needs a further tick.</summary>
    public bool Tick(Instant now)
    {
        lock (_gate)
        {
            SendWaiting(now);
            if (_isUp && _window.TryAddProbe(now))
            {
                // A node that only receives needs the round trip too. Otherwise it would ask a second peer too early.
                SendMark(_window.Sent);
            }
            if (_window.WaitingSince is not { } since)
            {
                return !_waiting.IsEmpty;
            }
            if (now >= _reportAt && _delay.ToReport(now).Queued > TimeSpan.Zero)
            {
                Report(now);
            }
            if (now - since >= AskAgainAfter && now - _window.ConfirmedAt >= AskAgainAfter
                && now - _askedAt >= AskAgainAfter)
            {
                _askedAt = now;
                SendMark(_window.Sent);
            }
            return true;
        }
    }

    private bool TryQueue(Instant now, FrameParts frame)
    {
        if (!_waiting.IsEmpty && _waiting.Bytes + _window.Unconfirmed + frame.Length > _bytesMax)
        {
            ReportDrop?.Invoke(_peer, _lane);
            return false;
        }
        _waiting.Add(now, frame);
        SendWaiting(now);
        _wake();
        return true;
    }

    /// <summary>If the transport has no room, the next report or tick continues.</summary>
    private void SendWaiting(Instant now)
    {
        while (_window.Room > 0 && !_waiting.IsEmpty)
        {
            if (!TrySendPart(now))
            {
                return;
            }
        }
    }

    private bool TrySendPart(Instant now)
    {
        var (frame, queuedAt) = _waiting.First;
        var position = _waiting.Position;
        if (position == 0 && frame.Length <= _window.Room)
        {
            if (!_links.TrySend(_peer, _lane, frame.Span))
            {
                return false;
            }
            _waiting.Advance(frame.Length);
            if (_window.AddFrame(now, queuedAt, frame.Length))
            {
                SendMark(_window.Sent);
            }
            return true;
        }
        var bytes = frame.Slice(position, Math.Min(frame.Length - position, _window.PieceBytes));
        _packet.Clear();
        new Piece(_window.Sent + bytes.Length, frame.Length, position, bytes).WriteHeader(_packet);
        if (!_links.TrySend(_peer, _lane, new FrameParts(_packet.Span, bytes.Span)))
        {
            return false;
        }
        _window.AddPiece(now, queuedAt, bytes.Length);
        _waiting.Advance(bytes.Length);
        return true;
    }

    private void SendMark(long offset)
    {
        var packet = s_mark ??= new ByteWriter(Piece.HeaderBytes);
        packet.Clear();
        new Piece(offset).WriteHeader(packet);
        _links.TrySend(_peer, _lane, packet.Span);
    }

    private void Report(Instant now)
    {
        var (queued, progress) = _delay.ToReport(now);
        _reportAt = queued > TimeSpan.Zero ? now + ReportEvery : _reportAt;
        _packet.Clear();
        new LaneReport(_lane, _assembly.Received, queued, progress).Write(_packet);
        _links.TrySend(_peer, PeerLane.Control, _packet.Span);
    }
}
