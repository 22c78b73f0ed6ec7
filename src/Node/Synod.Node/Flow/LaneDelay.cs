using Synod.Paxos;

namespace Synod.Node.Flow;

/// <summary>Computes the <see cref="LinkDelay"/> of one lane from its confirmations and the peer's reports.</summary>
internal sealed class LaneDelay(SendWindow window)
{
    /// <summary>A shorter wait does not count. Otherwise a busy link would never repeat a lost message.</summary>
    private static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// A delay holds for this time after its last late bytes, plus the wait of those that arrive in the other
    /// direction. The peer needs time to answer, and a request can cross the link more than once.
    /// </summary>
    private static readonly TimeSpan HoldsFor = TimeSpan.FromSeconds(2);

    private TimeSpan _own;
    private Instant _ownUntil;
    private LaneReport _peer;
    private Instant _peerUntil;
    private (Instant Since, Instant Until) _incomplete;
    private Instant _pieceAt;
    private Instant _frameAt;

    /// <summary>Takes the wait of bytes that the peer has confirmed.</summary>
    public void Confirmed(Instant now, TimeSpan waited)
    {
        ForgetIfOver(now);
        if (waited > LateAfter)
        {
            // A quick frame does not erase the delay of a slow one that has arrived just before it.
            (_own, _ownUntil) = (Max(waited, _own - (now + HoldsFor - _ownUntil)), now + HoldsFor);
        }
    }

    public void Take(Instant now, in LaneReport report)
    {
        ForgetIfOver(now);
        if (report.Queued > TimeSpan.Zero)
        {
            _peer = report with { Progress = Max(report.Progress, UnmarkedWait(now, report.Queued)) };
            _peerUntil = now + HoldsFor;
        }
    }

    /// <summary>Takes a piece of the peer. It shows a late frame a round trip before the peer's report.</summary>
    public void TakePiece(Instant now, in Piece piece, bool isLast)
    {
        _pieceAt = now;
        if (!piece.Bytes.IsEmpty)
        {
            _incomplete = isLast ? default : (now < _incomplete.Until ? _incomplete.Since : now, now + HoldsFor);
        }
    }

    /// <summary>Takes the arrival of a frame that the peer has sent unchanged.</summary>
    public void TakeFrame(Instant now) => _frameAt = now;

    /// <summary>
    /// The delay of this direction, for the peer. It is zero unless frames are late now. Otherwise the reports of the
    /// two ends would prolong each other.
    /// </summary>
    public (TimeSpan Queued, TimeSpan Progress) ToReport(Instant now)
    {
        var progress = now < _ownUntil ? _own : TimeSpan.Zero;
        // The peer compares the whole age of a frame with that of its request, and adds its own round trip for the way
        // of the request and of this report. The report is also late by the queue of the network.
        return Waiting(now) is var waiting && waiting > TimeSpan.Zero
            ? (Max(waiting, progress) + window.RoundTrip + window.NetworkQueue, progress)
            : default;
    }

    public LinkDelay At(Instant now)
    {
        ForgetIfOver(now);
        // The peer's frames wait on while its next report is late.
        var sinceReport = _peer == default ? TimeSpan.Zero : Instant.Min(now, _peerUntil) + HoldsFor - _peerUntil;
        var arriving = now < _incomplete.Until ? IfLate(now - _incomplete.Since) : TimeSpan.Zero;
        var atPeer = Max(_peer.Queued + sinceReport, arriving);
        return new LinkDelay(IfLate(window.RoundTrip), Max(Waiting(now), _own) + atPeer, _own + _peer.Progress);
    }

    /// <summary>A connection has ended or begun, so the rest of an incomplete frame is no longer on its way.</summary>
    public void Reset()
    {
        Forget();
        _incomplete = default;
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan IfLate(TimeSpan time) => time > LateAfter ? time : TimeSpan.Zero;

    private TimeSpan Waiting(Instant now) => IfLate(now - (window.WaitingSince ?? now) - window.RoundTrip);

    /// <summary>
    /// How long the last frame has waited in front of the peer's oldest mark. The peer cannot know that it has arrived,
    /// and a link that has suddenly slowed down needs many seconds for the frames between two marks.
    /// </summary>
    private TimeSpan UnmarkedWait(Instant now, TimeSpan queued)
    {
        var waitsSince = now - _pieceAt < queued ? _pieceAt : now + -queued;
        return now - _frameAt < HoldsFor ? IfLate(_frameAt - waitsSince) : TimeSpan.Zero;
    }

    private void Forget() => (_own, _ownUntil, _peer, _peerUntil) = (default, default, default, default);

    private void ForgetIfOver(Instant now)
    {
        if (now >= _ownUntil && now >= _peerUntil)
        {
            Forget();
        }
        else if (now >= _peerUntil + _own)
        {
            _peer = default;
        }
        else if (now >= _ownUntil + _peer.Progress)
        {
            _own = default;
        }
    }
}
